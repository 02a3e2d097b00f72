/**
 * The versions of the members, and the version that the cluster requires.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code request} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.version;

import org.jspecify.annotations.NullMarked;
