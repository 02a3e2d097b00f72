/**
 * The adapter that runs MicroRaft in the benchmark, including the transport and serialization that its users must
 * provide.
 */
@NullMarked
package dev.coracle.race.microraft;

import org.jspecify.annotations.NullMarked;
