/** Requests and their responses, on the client and on the server. */
@NullMarked
package dev.coracle.transport.tcp.internal.calls;

import org.jspecify.annotations.NullMarked;
