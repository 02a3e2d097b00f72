/**
 * On-demand snapshots, the backup formats, and the sending and restoring of backups.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code membership} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.backup;

import org.jspecify.annotations.NullMarked;
