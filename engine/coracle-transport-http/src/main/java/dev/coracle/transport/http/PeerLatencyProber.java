package dev.coracle.transport.http;

import static dev.coracle.transport.http.NettyFutureUtils.ignore;

import dev.coracle.node.transport.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Periodically probes a peer to measure the round-trip time. */
final class PeerLatencyProber {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(4);
    private static final int OK = 200;

    private final PeerConnections link;
    private final TransportContext context;
    private @Nullable Future<?> next;
    private @Nullable Probe current;

    PeerLatencyProber(PeerConnections link) {
        this.link = link;
        this.context = link.context;
    }

    void start() {
        if (next == null) {
            next = context.later(this::probe, INTERVAL_NANOS);
        }
    }

    void stop() {
        if (next != null) {
            next.cancel(false);
        }
        if (current != null) {
            current.close();
        }
    }

    private void probe() {
        if (current != null) {
            current.close();
        }
        ScheduledFuture<?> nextProbe = context.later(this::probe, INTERVAL_NANOS);
        next = nextProbe;
        HostPort address = link.address();
        if (address != null) {
            current = new Probe(address, nextProbe);
            current.open();
        }
    }

    private final class Probe extends ClientConnection {
        /**
         * The timer that ends this probe and starts the next one. It also measures the round-trip time: its remaining
         * delay is read when the request is sent, and again when the response arrives.
         */
        private final ScheduledFuture<?> nextProbe;

        private long leftWhenSentNanos;

        Probe(HostPort address, ScheduledFuture<?> nextProbe) {
            super(link.context, address);
            this.nextProbe = nextProbe;
        }

        @Override
        void onOpen(Channel open) {
            leftWhenSentNanos = nextProbe.getDelay(TimeUnit.NANOSECONDS);
            ignore(open.write(get(RaftHttpProtocol.PROBING_PATH)));
            ignore(open.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
        }

        @Override
        void onAnswer(HttpResponse head) {
            if (head.status().code() == OK) {
                context.config.listener.roundTrip(
                        link.peer, leftWhenSentNanos - nextProbe.getDelay(TimeUnit.NANOSECONDS));
            }
        }

        @Override
        void onBody(ByteBuf bytes) {}

        @Override
        void onAnswerEnd() {
            close();
        }

        @Override
        void onEnd(String trouble) {}
    }
}
