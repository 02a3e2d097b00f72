/**
 * The course of one seed: setup, clients, faults, recovery and the final checks.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code nemesis} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.run;

import org.jspecify.annotations.NullMarked;
