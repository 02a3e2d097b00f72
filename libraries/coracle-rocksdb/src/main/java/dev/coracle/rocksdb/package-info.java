/** RocksDB storage for a state machine or for the Raft log. */
@NullMarked
package dev.coracle.rocksdb;

import org.jspecify.annotations.NullMarked;
