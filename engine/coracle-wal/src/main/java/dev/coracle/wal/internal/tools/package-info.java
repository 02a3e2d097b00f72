/** Reading, printing, verifying and repairing the log of a stopped node. */
@NullMarked
package dev.coracle.wal.internal.tools;

import org.jspecify.annotations.NullMarked;
