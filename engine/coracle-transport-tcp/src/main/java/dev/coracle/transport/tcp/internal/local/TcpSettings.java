package dev.coracle.transport.tcp.internal.local;

import static dev.coracle.node.transport.TransportSettingsValidator.present;
import static dev.coracle.node.transport.TransportSettingsValidator.require;

import dev.coracle.codec.Dialect;
import dev.coracle.codec.internal.MessageCodec;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.node.transport.TransportSettings;
import dev.coracle.raft.Message;
import dev.coracle.raft.RandomSource;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.port.ReplyMemoryLimiter;
import dev.coracle.transport.tcp.internal.port.RequestMemoryLimiter;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.RaftServiceHandler;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import dev.coracle.transport.tcp.internal.support.LinkageErrors;
import dev.coracle.transport.tcp.internal.support.SerialExecutor;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.wire.Batch;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The settings of a {@code TcpTransport}, which copies and checks them when it is bound. */
public final class TcpSettings extends TransportSettings {
    public static final long DEFAULT_SNAPSHOT_BYTES_PER_SECOND = 100L << 20;
    public static final int DEFAULT_MAX_CALLS = 10_000;
    /**
     * The special group ID that a multi-group host sends in its handshakes. A single-group member of any version
     * refuses a handshake with this ID.
     */
    public static final long ALL_GROUPS = -1;

    private static final long HOST_ID_MASK = 0xffff_ffffL;
    private static final int HEAP_BYTES_PER_CONNECTION = 128 << 10;

    /** Whether further Raft groups may attach to the transport. They share all its limits. */
    public boolean host;

    /** The unique ID of this node's data directory. */
    public long incarnation;

    public Dialect dialect = Dialect.NATIVE;

    /** The source of jitter for backoffs. */
    @SuppressWarnings("NullAway.Init") // check() rejects null.
    public RandomSource random;

    // Both are null if the node does not use TLS.
    public @Nullable TlsCredentials serverCredentials;
    public @Nullable TlsCredentials channelCredentials;

    public Admission admission = Admission.OPEN;
    public TransportListener listener = TransportListener.NONE;
    public CallHandler callHandler =
            (from, kind, request, responder) -> responder.refuse("this node answers no requests");

    /** The handler for raftify's gRPC service, which otherwise accepts only Raft messages. */
    public @Nullable RaftServiceHandler raftServiceHandler;

    public int maxFrameMessages = 65_536;
    public int maxOutgoingSnapshots = DEFAULT_MAX_SNAPSHOTS;

    /** The bandwidth for sending snapshots, and separately for receiving them, or 0 for no limit. */
    public long snapshotBytesPerSecond = DEFAULT_SNAPSHOT_BYTES_PER_SECOND;

    /** The limit of pending requests in each direction. Members and essential requests may exceed it by a quarter. */
    public int maxCalls = DEFAULT_MAX_CALLS;

    /** Clients may use two thirds of these connections. The limit is lowered if file descriptors are short. */
    public int maxIncomingConnections =
            (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_CONNECTION);

    public ReplyMemoryLimiter replyBudget = ReplyMemoryLimiter.PROCESS;
    public RequestMemoryLimiter requestBudget = RequestMemoryLimiter.PROCESS;
    public int ioThreads = 2;

    /** How long a peer may be unresponsive. It must be the same on all nodes, because it also paces the keepalives. */
    public Duration silenceTimeout = Duration.ofSeconds(4);

    /** How long the sender retries an interrupted snapshot transfer, and the receiver keeps the partial data. */
    public Duration snapshotResumeTimeout = Duration.ofMinutes(1);

    @Override
    public void check() {
        super.check();
        present(random, "random");
        if (serverCredentials != null || channelCredentials != null) {
            present(serverCredentials, "serverCredentials");
            present(channelCredentials, "channelCredentials");
        }
        require(clusterId != 0, "clusterId", clusterId, "must not be 0, which means unknown");
        require(
                chunkBytes <= maxFrameBytes - Batch.OVERHEAD_BYTES,
                "chunkBytes",
                chunkBytes,
                "must be at most maxFrameBytes - " + Batch.OVERHEAD_BYTES);
        require(
                snapshotBytesPerSecond == 0 || snapshotBytesPerSecond >= chunkBytes,
                "snapshotBytesPerSecond",
                snapshotBytesPerSecond,
                "must be 0, for no limit, or at least chunkBytes " + chunkBytes);
        if (host) {
            require(id == nodeOf(id), "id", id, "must be below 2^32 on a host");
            require(dialect == Dialect.NATIVE, "dialect", dialect, "must be NATIVE on a host");
        }
    }

    /**
     * Returns the ID of the node that runs the given member. In a cluster of multi-group hosts, that is the host ID,
     * which is the lower 32 bits of the member ID. Otherwise it is the member ID itself.
     */
    public long nodeOf(long member) {
        return host ? member & HOST_ID_MASK : member;
    }

    /** Returns the group ID that this node sends in its handshakes, and that it expects in its peers' handshakes. */
    public long handshakeGroup() {
        return host ? ALL_GROUPS : group;
    }

    public ProtobufCodec<Message> messageCodec() {
        return MessageCodec.of(dialect).messages();
    }

    /** Returns a random number below {@code bound}. Synchronized, because {@link #random} need not be thread-safe. */
    public synchronized int nextRandom(int bound) {
        return random.next(bound);
    }

    /**
     * Creates the executor for the events of one peer connection, which runs them on the submitting threads.
     *
     * @param onFailure recovers after a task has thrown, which happens only through a bug or a faulty callback
     */
    public SerialExecutor newSerialExecutor(String subject, Runnable onFailure) {
        return new SerialExecutor(Runnable::run, failure -> {
            LoggerFactory.getLogger(TransportLogging.LOGGER_NAME)
                    .error("{}: {} failed", TransportLogging.node(id), subject, failure);
            if (failure instanceof LinkageError) {
                // The libraries are incompatible, so a retry would fail in the same way. The listener stops the node.
                listener.failed(LinkageErrors.explain(failure));
            }
            onFailure.run();
        });
    }
}
