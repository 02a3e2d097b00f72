package dev.coracle.transport.tcp.internal.port;

import dev.coracle.transport.tcp.internal.support.TransportLogging;
import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An accepted socket that any thread can close, even during its handover from {@link ProtocolDetector} to gRPC. */
public final class AcceptedSocket {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    public final SocketChannel raw;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    // attach() writes "owner" and then reads "aborted", while abort() writes "aborted" and then reads "owner". If they
    // race, at least one of them sees the other's write and closes the channel.
    private volatile @Nullable Channel owner;
    private volatile boolean aborted;

    AcceptedSocket(SocketChannel raw) {
        this.raw = raw;
    }

    /** Runs a task once the socket is closed. */
    public void onClose(Runnable task) {
        var unused = closed.thenRun(task);
    }

    /** Records the channel that now owns the socket. Called on that channel's event loop. */
    public void attach(Channel channel) {
        owner = channel;
        channel.closeFuture().addListener(done -> closed.complete(true));
        if (aborted) {
            abort();
        }
    }

    /** Records that the owning channel is handing the socket over. Called on that channel's event loop. */
    void detach() {
        owner = null;
    }

    /** Closes the socket asynchronously, bypassing the TLS and gRPC handlers, which would wait for the peer. */
    void abort() {
        aborted = true;
        Channel channel = owner;
        if (channel == null) {
            return;
        }
        try {
            channel.eventLoop().execute(() -> {
                if (channel.equals(owner)) {
                    channel.unsafe().close(channel.newPromise());
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("the transport is closing, and closes the connection itself");
        }
    }

    /** Closes the underlying socket directly. Use this only if no running Netty channel owns the socket. */
    void close() {
        try {
            raw.close();
        } catch (IOException e) {
            LOG.debug("closing a connection failed", e);
        }
        closed.complete(true);
    }
}
