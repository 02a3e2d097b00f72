/**
 * Requests that travel in bundles: what a caller sends together, and how long a node holds replies back. These classes have no
 * threads, clocks or sockets of their own, so the simulation runs them too.
 *
 * <p>It may use the value types of the API, and {@code wire}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.bundles;

import org.jspecify.annotations.NullMarked;
