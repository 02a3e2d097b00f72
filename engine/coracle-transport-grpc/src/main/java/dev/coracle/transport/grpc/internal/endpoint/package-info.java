/** The assembled transport of a node, and its configuration. */
@NullMarked
package dev.coracle.transport.grpc.internal.endpoint;

import org.jspecify.annotations.NullMarked;
