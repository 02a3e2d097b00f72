/** Incoming connections: protocol detection, and the limits on connections and on memory for replies. */
@NullMarked
package dev.coracle.transport.tcp.internal.port;

import org.jspecify.annotations.NullMarked;
