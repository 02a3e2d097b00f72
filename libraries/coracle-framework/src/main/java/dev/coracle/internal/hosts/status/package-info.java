/** The status of a host and of the placement of its groups, and their encodings. */
@NullMarked
package dev.coracle.internal.hosts.status;

import org.jspecify.annotations.NullMarked;
