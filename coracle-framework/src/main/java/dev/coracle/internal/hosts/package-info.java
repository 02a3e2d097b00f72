/**
 * Assembling and starting a host with many groups, and dispatching the calls that concern more than one of them.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code hosts.admin} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.hosts;

import org.jspecify.annotations.NullMarked;
