/**
 * The assembly of all services on one listening port.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support}, {@code tls}, {@code wire}, {@code frames}, {@code dial}, {@code port}, {@code local}, {@code calls},
 * {@code streams}, {@code snapshots} and {@code raftify}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.server;

import org.jspecify.annotations.NullMarked;
