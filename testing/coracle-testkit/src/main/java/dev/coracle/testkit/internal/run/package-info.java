/**
 * Runs the simulation for one seed: setup, clients, faults, recovery and the final checks.
 *
 * <p>This package may depend on all other internal packages of the testkit. From the public API it may use only value
 * types and interfaces. It is internal, and may change in any release.
 */
@NullMarked
package dev.coracle.testkit.internal.run;

import org.jspecify.annotations.NullMarked;
