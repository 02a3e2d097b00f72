/** The adapter that runs Aeron Cluster in the benchmark. */
@NullMarked
package dev.coracle.race.aeron;

import org.jspecify.annotations.NullMarked;
