/** A bank on shards: transfers as messages, holds as timers, and bookings as events. */
@NullMarked
package dev.coracle.examples.bank;

import org.jspecify.annotations.NullMarked;
