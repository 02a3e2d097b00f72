/** The benchmarks that compare entities with a hand-written state machine and PostgreSQL. */
@NullMarked
package dev.coracle.race.entities;

import org.jspecify.annotations.NullMarked;
