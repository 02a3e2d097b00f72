/** Timers, thread pools, backoff, rate limiting and log names. */
@NullMarked
package dev.coracle.transport.grpc.internal.support;

import org.jspecify.annotations.NullMarked;
