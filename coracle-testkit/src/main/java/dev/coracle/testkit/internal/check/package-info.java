/**
 * The checks of what must hold within one Raft cluster: its logs, its state machines and the calls of its clients.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code fault} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.check;

import org.jspecify.annotations.NullMarked;
