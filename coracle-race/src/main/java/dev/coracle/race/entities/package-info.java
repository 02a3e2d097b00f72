/** {@code coracle race entities}: entities beside a hand-written state machine and PostgreSQL. */
@NullMarked
package dev.coracle.race.entities;

import org.jspecify.annotations.NullMarked;
