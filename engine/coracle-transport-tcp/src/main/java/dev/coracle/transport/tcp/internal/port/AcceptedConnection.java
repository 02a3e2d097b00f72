package dev.coracle.transport.tcp.internal.port;

import dev.coracle.node.transport.ConnectionLimit;

/** An incoming connection: its socket, its slot in the server's connection limit, and its unsent responses. */
public record AcceptedConnection(AcceptedSocket socket, ConnectionLimit.Place place, PendingReplies replies) {}
