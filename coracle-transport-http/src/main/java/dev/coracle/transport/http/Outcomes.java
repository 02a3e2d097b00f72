package dev.coracle.transport.http;

import io.netty.util.concurrent.Future;

/** A helper for deliberately ignoring Netty's futures. */
final class Outcomes {
    private Outcomes() {}

    /** Ignores a future. A failure closes the connection, which is handled elsewhere. */
    static void ignore(Future<?> outcome) {}
}
