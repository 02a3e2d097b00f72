/**
 * Batching of requests into bundles on the caller's side, and of their responses on the node's side. These classes have
 * no threads, clocks or sockets of their own, so they also run in the simulation.
 */
@NullMarked
package dev.coracle.transport.tcp.internal.bundles;

import org.jspecify.annotations.NullMarked;
