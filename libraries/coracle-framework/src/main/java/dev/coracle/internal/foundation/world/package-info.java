/**
 * A member's runtime environment, {@code World}, with the production clock, threads and network. The simulation
 * supplies its own.
 */
@NullMarked
package dev.coracle.internal.foundation.world;

import org.jspecify.annotations.NullMarked;
