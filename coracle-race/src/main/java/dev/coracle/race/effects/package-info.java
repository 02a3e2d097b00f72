/** What events, keys, messages and timers cost beside plain commands. */
@NullMarked
package dev.coracle.race.effects;

import org.jspecify.annotations.NullMarked;
