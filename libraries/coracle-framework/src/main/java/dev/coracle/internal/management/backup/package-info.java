/** On-demand snapshots, the backups of one group, and their schedule, restoration and rehearsal. */
@NullMarked
package dev.coracle.internal.management.backup;

import org.jspecify.annotations.NullMarked;
