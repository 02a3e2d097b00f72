/**
 * The faults of networks, disks and processes, which can hit any simulated program, and the timer for their repairs.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code world} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.fault;

import org.jspecify.annotations.NullMarked;
