/**
 * One log for many Raft groups. {@link dev.coracle.wal.shared.SharedLogStore} writes the records of all groups to one
 * journal, and later moves each group's committed entries to files of its own. No member uses it yet.
 */
@NullMarked
package dev.coracle.wal.shared;

import org.jspecify.annotations.NullMarked;
