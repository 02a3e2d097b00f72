/**
 * The choice of faults in a run, and the faults that need to know the members, their roles or their files.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code cluster} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.nemesis;

import org.jspecify.annotations.NullMarked;
