/** The state machine of a shard, with its rows in RocksDB or in memory. */
@NullMarked
package dev.coracle.entities.internal.shard;

import org.jspecify.annotations.NullMarked;
