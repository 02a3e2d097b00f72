/** A yardstick without consensus, in which commands take the same way as in Raft. */
@NullMarked
package dev.coracle.race.pipeline;

import org.jspecify.annotations.NullMarked;
