/** RocksDB as the home of a state machine, or of the log. */
@NullMarked
package dev.coracle.rocksdb;

import org.jspecify.annotations.NullMarked;
