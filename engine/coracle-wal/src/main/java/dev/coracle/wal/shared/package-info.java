/**
 * One log for many Raft groups. {@link dev.coracle.wal.shared.SharedLogStore} writes the records of all groups to one
 * journal, and later moves each group's committed entries to files of its own. {@link
 * dev.coracle.wal.shared.HostStorage} gives each replica of a host its view of that log, and its snapshots.
 */
@NullMarked
package dev.coracle.wal.shared;

import org.jspecify.annotations.NullMarked;
