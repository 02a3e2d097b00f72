package dev.coracle.transport.http;

import java.net.SocketAddress;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The network connection on which a request arrived.
 *
 * @param remote the peer's address
 * @param session the TLS session, including the peer's certificates if they were required; {@code null} without TLS
 */
public record Connection(SocketAddress remote, @Nullable SSLSession session) {}
