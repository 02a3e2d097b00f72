/**
 * Snapshot transfers in both directions: chunked, throttled and resumable.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support}, {@code tls}, {@code wire}, {@code frames}, {@code dial}, {@code port}, {@code local}, {@code calls}
 * and {@code streams}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.snapshots;

import org.jspecify.annotations.NullMarked;
