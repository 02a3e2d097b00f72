/**
 * Timers, thread pools, backoff, rate limiting and log names.
 *
 * <p>It uses no other package of the transport.
 *
 * <p>This package is internal and not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.transport.grpc.internal.support;

import org.jspecify.annotations.NullMarked;
