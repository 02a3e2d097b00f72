/**
 * Assembling, running and stopping one member of a group, and dispatching its calls and events.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code raftify} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.member;

import org.jspecify.annotations.NullMarked;
