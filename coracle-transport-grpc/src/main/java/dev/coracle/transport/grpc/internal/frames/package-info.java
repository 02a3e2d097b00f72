/**
 * Calls over plain length-prefixed frames, which bypass gRPC between Coracle nodes.
 *
 * <p>It may use the value types and callback interfaces of the API, and {@code support}, {@code tls} and {@code wire}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.frames;

import org.jspecify.annotations.NullMarked;
