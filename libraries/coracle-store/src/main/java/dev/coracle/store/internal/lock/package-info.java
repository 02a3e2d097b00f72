/** Locks, semaphores and elections, and the lease on which a process holds them. */
@NullMarked
package dev.coracle.store.internal.lock;

import org.jspecify.annotations.NullMarked;
