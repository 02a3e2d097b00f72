/** The adapter that runs SOFAJRaft in the benchmark. */
@NullMarked
package dev.coracle.race.jraft;

import org.jspecify.annotations.NullMarked;
