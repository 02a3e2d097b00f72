/** Outgoing connections and name resolution. */
@NullMarked
package dev.coracle.transport.tcp.internal.dial;

import org.jspecify.annotations.NullMarked;
