/** The state machine, in RocksDB or in a map. */
@NullMarked
package dev.coracle.entities.internal.shard;

import org.jspecify.annotations.NullMarked;
