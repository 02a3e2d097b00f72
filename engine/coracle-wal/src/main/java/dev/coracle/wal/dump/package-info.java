/**
 * Reads logs and snapshots like etcd 3.4.23, with the same results and errors, so that etcd's view can be compared with
 * that of Coracle's own reader. The entry point is {@link dev.coracle.wal.internal.tools.WalDump}.
 */
@NullMarked
package dev.coracle.wal.dump;

import org.jspecify.annotations.NullMarked;
