/** What waits in the rows: timers, messages, parked work, request keys and the remains of deleted entities. */
@NullMarked
package dev.coracle.entities.internal.work;

import org.jspecify.annotations.NullMarked;
