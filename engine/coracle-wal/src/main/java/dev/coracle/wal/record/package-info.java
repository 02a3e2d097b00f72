/** Helpers for all readers of the log: the running checksum, and the tracking of overwritten entries. */
@NullMarked
package dev.coracle.wal.record;

import org.jspecify.annotations.NullMarked;
