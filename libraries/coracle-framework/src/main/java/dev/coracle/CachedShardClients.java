package dev.coracle;

import java.util.function.BooleanSupplier;

/**
 * A cache entry with the clients for one set of shards. Once {@code isDeleted} reports that a shard has been deleted,
 * the entry must be replaced.
 */
record CachedShardClients(GroupType<?, ?, ?> type, Shards<?, ?> shards, BooleanSupplier isDeleted) {}
