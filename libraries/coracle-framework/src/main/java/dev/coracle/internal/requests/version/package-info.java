/** The versions of the members, and the version that the cluster requires. */
@NullMarked
package dev.coracle.internal.requests.version;

import org.jspecify.annotations.NullMarked;
