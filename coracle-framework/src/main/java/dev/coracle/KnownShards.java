package dev.coracle;

import java.util.function.BooleanSupplier;

/** The cached clients for a set of shards. After a shard is deleted, the next caller gets new clients. */
record KnownShards(GroupType<?, ?, ?> type, Shards<?, ?> shards, BooleanSupplier isDeleted) {}
