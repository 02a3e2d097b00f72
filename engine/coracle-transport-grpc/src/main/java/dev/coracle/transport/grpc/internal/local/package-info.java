/**
 * The local node as the services see it: its settings, its identity, its inbox and the peers that it admits.
 *
 * <p>This package may depend on the API's value types and callback interfaces, and on the internal packages
 * {@code support}, {@code tls}, {@code wire}, {@code frames}, {@code dial} and {@code port}.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.local;

import org.jspecify.annotations.NullMarked;
