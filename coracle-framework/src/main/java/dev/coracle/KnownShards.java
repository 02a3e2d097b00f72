package dev.coracle;

import java.util.function.BooleanSupplier;

/** The clients that were last given out for a set of shards. Once a shard is deleted, the next caller gets new ones. */
record KnownShards(GroupType<?, ?, ?> type, Shards<?, ?> shards, BooleanSupplier isDeleted) {}
