/** The assembly of all services on one listening port. */
@NullMarked
package dev.coracle.transport.tcp.internal.server;

import org.jspecify.annotations.NullMarked;
