/** The assembled transport of a node, and its configuration. */
@NullMarked
package dev.coracle.transport.tcp.internal.endpoint;

import org.jspecify.annotations.NullMarked;
