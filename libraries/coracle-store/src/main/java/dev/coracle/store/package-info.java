/**
 * Distributed locks, leader elections, maps and counters, built on a replicated key-value store. Start with
 * {@link dev.coracle.store.Store}.
 */
@NullMarked
package dev.coracle.store;

import org.jspecify.annotations.NullMarked;
