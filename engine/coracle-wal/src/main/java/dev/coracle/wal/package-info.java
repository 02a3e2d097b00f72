/**
 * A node's write-ahead log and snapshot storage, in etcd's file formats.
 *
 * <p>{@link dev.coracle.wal.WalLogStore} stores the log as segments of records with a running checksum.
 * {@link dev.coracle.wal.FileSnapshotStore} stores the snapshots. etcd can read these files, and Coracle can read
 * etcd's, although it validates them more strictly.
 */
@NullMarked
package dev.coracle.wal;

import org.jspecify.annotations.NullMarked;
