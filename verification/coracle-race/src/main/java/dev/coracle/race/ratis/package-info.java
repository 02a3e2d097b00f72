/** The adapter that runs Apache Ratis in the benchmark. */
@NullMarked
package dev.coracle.race.ratis;

import org.jspecify.annotations.NullMarked;
