/** The interface through which the transport uses gRPC, if the application has the module for it. */
@NullMarked
package dev.coracle.transport.tcp.internal.optional;

import org.jspecify.annotations.NullMarked;
