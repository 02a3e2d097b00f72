/** Locks, elections, maps and counters on one replicated key-value store. Begin with {@link dev.coracle.store.Store}. */
@NullMarked
package dev.coracle.store;

import org.jspecify.annotations.NullMarked;
