/**
 * Runs in each hosted group, and makes its members and its leader follow its row in the catalogue.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code member} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts.members;

import org.jspecify.annotations.NullMarked;
