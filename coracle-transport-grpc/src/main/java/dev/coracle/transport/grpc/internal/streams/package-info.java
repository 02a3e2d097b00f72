/**
 * The streams of Raft messages to and from peers, with queueing and reconnection.
 *
 * <p>It may use the value types and callback interfaces of the API, and {@code support}, {@code tls}, {@code wire},
 * {@code frames}, {@code dial}, {@code port}, {@code local} and {@code calls}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.streams;

import org.jspecify.annotations.NullMarked;
