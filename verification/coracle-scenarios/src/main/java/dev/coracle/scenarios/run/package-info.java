/** Runs one seed of a scenario: setup, clients, faults, recovery and the final checks. */
@NullMarked
package dev.coracle.scenarios.run;

import org.jspecify.annotations.NullMarked;
