/** The supervision of TLS connections, and the explanation of their failures. */
@NullMarked
package dev.coracle.transport.tcp.internal.tls;

import org.jspecify.annotations.NullMarked;
