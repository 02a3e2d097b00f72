/** The formats of the log's segments and of snapshot files, with their readers and writers. */
@NullMarked
package dev.coracle.wal.internal;

import org.jspecify.annotations.NullMarked;
