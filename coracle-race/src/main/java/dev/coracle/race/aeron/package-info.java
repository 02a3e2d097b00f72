/** Aeron Cluster in the race. */
@NullMarked
package dev.coracle.race.aeron;

import org.jspecify.annotations.NullMarked;
