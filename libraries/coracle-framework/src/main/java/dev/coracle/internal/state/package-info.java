/**
 * The replicated state, its entries and snapshots, and the check that all members agree.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code future} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.state;

import org.jspecify.annotations.NullMarked;
