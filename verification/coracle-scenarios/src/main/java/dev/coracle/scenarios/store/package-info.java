/**
 * Simulated application threads that call a key-value store, and the checks of their results. Begin reading at
 * {@code StoreClientWorkload}.
 */
@NullMarked
package dev.coracle.scenarios.store;

import org.jspecify.annotations.NullMarked;
