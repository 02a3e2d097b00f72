/** Consistent backups of many groups: their format, their sending and their restoration. */
@NullMarked
package dev.coracle.internal.hosts.backup;

import org.jspecify.annotations.NullMarked;
