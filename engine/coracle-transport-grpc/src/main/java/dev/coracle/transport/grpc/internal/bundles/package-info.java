/**
 * Batching of requests into bundles on the caller's side, and of their responses on the node's side. These classes have
 * no threads, clocks or sockets of their own, so they also run in the simulation.
 *
 * <p>This package may use the value types of the API, and {@code wire}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.bundles;

import org.jspecify.annotations.NullMarked;
