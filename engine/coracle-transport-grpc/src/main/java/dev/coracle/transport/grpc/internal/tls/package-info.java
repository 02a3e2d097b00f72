/**
 * The supervision of TLS connections, and the explanation of their failures.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal package
 * {@code support}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.tls;

import org.jspecify.annotations.NullMarked;
