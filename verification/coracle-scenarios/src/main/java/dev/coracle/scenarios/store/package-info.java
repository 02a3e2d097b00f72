/**
 * Simulated application threads that call a key-value store, and the checks of their results. Begin reading at
 * {@code StoreClientWorkload}.
 *
 * <p>This package may depend on the testkit's other internal packages, except {@code cluster}, {@code nemesis} and
 * {@code run}. From the public API it may use only value types and interfaces. It is internal, and may change in any
 * release.
 */
@NullMarked
package dev.coracle.testkit.internal.store;

import org.jspecify.annotations.NullMarked;
