/** The interfaces through which a member admits peers and serves their requests, and the values that they exchange. */
@NullMarked
package dev.coracle.transport.tcp.internal.spi;

import org.jspecify.annotations.NullMarked;
