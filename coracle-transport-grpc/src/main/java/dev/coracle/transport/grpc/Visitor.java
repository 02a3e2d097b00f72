package dev.coracle.transport.grpc;

import dev.coracle.node.transport.ConnectionLimit;
import io.grpc.Attributes;

/** An incoming connection, with its share of the port's limits. */
record Visitor(AcceptedSocket socket, ConnectionLimit.Place place, WaitingAnswers answers) {
    /** Finds it among the attributes of a call. Absent if the connection was closed before gRPC was ready. */
    static final Attributes.Key<Visitor> KEY = Attributes.Key.create("coracle-visitor");
}
