/**
 * The programs that simulated members run, with their state on the heap or on disk, and their versions.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code check} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.application;

import org.jspecify.annotations.NullMarked;
