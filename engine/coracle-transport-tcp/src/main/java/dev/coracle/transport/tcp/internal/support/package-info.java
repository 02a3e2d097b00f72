/** Timers, thread pools, backoff, rate limiting and log names. */
@NullMarked
package dev.coracle.transport.tcp.internal.support;

import org.jspecify.annotations.NullMarked;
