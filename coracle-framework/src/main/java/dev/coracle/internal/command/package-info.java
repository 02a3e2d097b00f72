/**
 * Commands, queries and client sessions as tasks for the leader.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code version} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.command;

import org.jspecify.annotations.NullMarked;
