/** A baseline that replicates and syncs commands as Raft does, but without consensus. */
@NullMarked
package dev.coracle.race.pipeline;

import org.jspecify.annotations.NullMarked;
