/** The messages of the protocol, their codecs, and the meaning of statuses. */
@NullMarked
package dev.coracle.transport.tcp.internal.wire;

import org.jspecify.annotations.NullMarked;
