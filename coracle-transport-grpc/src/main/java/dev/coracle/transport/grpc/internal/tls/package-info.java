/**
 * The supervision of TLS connections, and the explanation of their failures.
 *
 * <p>It may use the value types and callback interfaces of the API, and {@code support}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.tls;

import org.jspecify.annotations.NullMarked;
