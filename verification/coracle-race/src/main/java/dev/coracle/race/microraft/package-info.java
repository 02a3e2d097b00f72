/**
 * The adapter that runs MicroRaft in the benchmark. It includes a transport and serialization, because MicroRaft leaves
 * both to its users.
 */
@NullMarked
package dev.coracle.race.microraft;

import org.jspecify.annotations.NullMarked;
