/**
 * The streams of Raft messages to and from peers, with queueing and reconnection.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support}, {@code tls}, {@code wire}, {@code frames}, {@code dial}, {@code port}, {@code local} and
 * {@code calls}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.streams;

import org.jspecify.annotations.NullMarked;
