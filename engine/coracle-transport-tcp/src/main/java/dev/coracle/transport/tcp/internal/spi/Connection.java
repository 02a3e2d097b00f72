package dev.coracle.transport.tcp.internal.spi;

import java.net.SocketAddress;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The network connection on which a call arrived.
 *
 * @param remote the peer's address, or {@code null} if it is unknown
 * @param session the TLS session, including the peer's certificates if they were required; {@code null} without TLS
 */
public record Connection(
        @Nullable SocketAddress remote, @Nullable SSLSession session) {}
