package dev.coracle.transport.grpc;

import static dev.coracle.node.transport.Checks.positive;
import static dev.coracle.node.transport.Checks.present;
import static dev.coracle.node.transport.Checks.require;

import dev.coracle.codec.Dialect;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.RandomSource;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** How a {@link GrpcTransport} behaves. Built by {@link #builder}, which checks every value; immutable. */
public final class GrpcTransportConfig implements Cloneable {
    /** The default of {@link Builder#maxFrameBytes}: 16 MiB. */
    public static final int DEFAULT_MAX_FRAME_BYTES = 16 << 20;

    /** The default of {@link Builder#snapshotBytesPerSecond}: 100 MiB. */
    public static final long DEFAULT_SNAPSHOT_BYTES_PER_SECOND = 100L << 20;

    /** The default of {@link Builder#maxOutgoingSnapshots} and of {@link Builder#maxIncomingSnapshots}. */
    public static final int DEFAULT_MAX_SNAPSHOTS = 4;

    /** The default of {@link Builder#maxCalls}. */
    public static final int DEFAULT_MAX_CALLS = 10_000;

    private static final int LEAST_FRAME_BYTES = 4 * Batch.OVERHEAD_BYTES;
    private static final int MOST_MESSAGE_BYTES = 2_000 << 20;
    private static final int HEAP_BYTES_PER_CONNECTION = 128 << 10;
    private static final int MIN_INCOMING_CONNECTIONS = 48;

    long id;
    long group;
    long clusterId;
    long incarnation;
    Dialect dialect = Dialect.NATIVE;

    @SuppressWarnings("NullAway.Init") // build() sets it.
    HostPort listenAddress;

    @SuppressWarnings("NullAway.Init") // build() refuses null.
    SnapshotStore snapshots;

    @SuppressWarnings("NullAway.Init") // build() refuses null.
    RandomSource random;

    ServerCredentials serverCredentials = InsecureServerCredentials.create();
    ChannelCredentials channelCredentials = InsecureChannelCredentials.create();
    Admission admission = Admission.OPEN;
    TransportListener listener = TransportListener.NONE;
    CallHandler callHandler = (from, kind, request, responder) -> responder.refuse("this node answers no requests");

    @Nullable
    RaftServiceHandler raftServiceHandler;

    int maxFrameBytes = DEFAULT_MAX_FRAME_BYTES;
    int maxFrameMessages = 65_536;
    long maxQueueBytes = 32L << 20;
    int maxQueueMessages = 65_536;
    int chunkBytes = 256 << 10;
    int maxIncomingSnapshots = DEFAULT_MAX_SNAPSHOTS;
    int maxOutgoingSnapshots = DEFAULT_MAX_SNAPSHOTS;
    long snapshotBytesPerSecond = DEFAULT_SNAPSHOT_BYTES_PER_SECOND;
    int maxSnapshotMessageBytes = 256 << 20;
    int maxCalls = DEFAULT_MAX_CALLS;
    int maxConnections = 256;
    int maxIncomingConnections =
            (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_CONNECTION);
    AnswerBudget answerBudget = AnswerBudget.PROCESS;
    int ioThreads = 2;
    Duration handshakeTimeout = Duration.ofSeconds(10);
    Duration silenceTimeout = Duration.ofSeconds(4);
    Duration snapshotStallTimeout = Duration.ofSeconds(30);
    Duration snapshotResumeTimeout = Duration.ofMinutes(1);

    private GrpcTransportConfig() {}

    /** These values as they are now; the builder may change its own. */
    private GrpcTransportConfig copy() {
        try {
            return (GrpcTransportConfig) clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    private void check() {
        present(snapshots, "snapshots");
        present(random, "random");
        require(id != 0, "id", id, "must not be 0, which means no node");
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
    }

    /** The longest message that the port takes. */
    int maxRequestBytes() {
        return dialect == Dialect.RAFT_RS
                ? Math.max(maxFrameBytes, maxSnapshotMessageBytes + Batch.OVERHEAD_BYTES)
                : maxFrameBytes;
    }

    /** A builder with the defaults. Id, cluster id, listen address, snapshot store and random source have none. */
    public static Builder builder() {
        return new Builder();
    }

    /** Collects the values. */
    public static final class Builder {
        private final GrpcTransportConfig config = new GrpcTransportConfig();
        private String listenAddress = "";

        private Builder() {}

        /** This node's id; not 0. */
        public Builder id(long value) {
            config.id = value;
            return this;
        }

        /** The one group that is carried; 0 by default. */
        public Builder group(long value) {
            config.group = value;
            return this;
        }

        /** The cluster; not 0. */
        public Builder clusterId(long value) {
            config.clusterId = value;
            return this;
        }

        /** The identity of this node's data directory. */
        public Builder incarnation(long value) {
            config.incarnation = value;
            return this;
        }

        /** Where to listen, {@code host:port}; port 0 leaves the choice to the system. */
        public Builder listenAddress(String value) {
            listenAddress = value;
            return this;
        }

        /**
         * The cluster's dialect; native by default. {@link Dialect#RAFT_RS} makes messages travel as raftify's, one
         * call each, snapshots with their data within the message.
         */
        public Builder dialect(Dialect value) {
            config.dialect = value;
            return this;
        }

        /** Where snapshots are read and stored. */
        public Builder snapshots(SnapshotStore value) {
            config.snapshots = value;
            return this;
        }

        /** Chance, for the waits between attempts. Called by one thread at a time. */
        public Builder random(RandomSource value) {
            config.random = value;
            return this;
        }

        /** TLS for those who call; without, by default. */
        public Builder serverCredentials(ServerCredentials value) {
            config.serverCredentials = value;
            return this;
        }

        /** TLS for those who are called; without, by default. */
        public Builder channelCredentials(ChannelCredentials value) {
            config.channelCredentials = value;
            return this;
        }

        /** Who may talk to this node; everybody whose handshake fits, by default. */
        public Builder admission(Admission value) {
            config.admission = value;
            return this;
        }

        /** Who hears of refusals; nobody by default. */
        public Builder listener(TransportListener value) {
            config.listener = value;
            return this;
        }

        /** What answers the framework's requests; by default all are refused. */
        public Builder callHandler(CallHandler value) {
            config.callHandler = value;
            return this;
        }

        /** What answers raftify's requests; without one, only its messages are served, and those in its dialect. */
        public Builder raftServiceHandler(RaftServiceHandler value) {
            config.raftServiceHandler = value;
            return this;
        }

        /**
         * The longest frame that is sent or taken, in bytes; 16 MiB by default, at least 4 KiB, the same on all nodes.
         * A message of one entry must fit: see {@link GrpcTransport#maxEntryBytes}.
         */
        public Builder maxFrameBytes(int value) {
            require(value >= LEAST_FRAME_BYTES, "maxFrameBytes", value, "must be at least " + LEAST_FRAME_BYTES);
            config.maxFrameBytes = value;
            return this;
        }

        /** The most messages in a frame, sent or taken; 65,536 by default, more than 0, the same on all nodes. */
        public Builder maxFrameMessages(int value) {
            config.maxFrameMessages = positive(value, "maxFrameMessages");
            return this;
        }

        /** The most bytes of messages that wait for one peer; 32 MiB by default, more than 0. */
        public Builder maxQueueBytes(long value) {
            require(value > 0, "maxQueueBytes", value, "must be more than 0");
            config.maxQueueBytes = value;
            return this;
        }

        /** The most messages that wait for one peer; 65,536 by default, more than 0. */
        public Builder maxQueueMessages(int value) {
            config.maxQueueMessages = positive(value, "maxQueueMessages");
            return this;
        }

        /** The pieces in which a snapshot travels, in bytes; 256 KiB by default, more than 0. */
        public Builder chunkBytes(int value) {
            config.chunkBytes = positive(value, "chunkBytes");
            return this;
        }

        /**
         * How many snapshots may arrive at once, those included that wait for their sender to go on; 4 by default, more
         * than 0. A sender beyond it tries again until {@link #snapshotResumeTimeout}.
         */
        public Builder maxIncomingSnapshots(int value) {
            config.maxIncomingSnapshots = positive(value, "maxIncomingSnapshots");
            return this;
        }

        /** How many snapshots may leave at once; 4 by default, more than 0. Further ones wait for their turn. */
        public Builder maxOutgoingSnapshots(int value) {
            config.maxOutgoingSnapshots = positive(value, "maxOutgoingSnapshots");
            return this;
        }

        /**
         * How many bytes of snapshots may leave in a second, and how many may arrive, all together each. 0 for no limit,
         * else at least {@link #chunkBytes} and at most 1 TiB; 100 MiB by default, which leaves messages their room on a
         * line of a gigabit.
         */
        public Builder snapshotBytesPerSecond(long value) {
            require(
                    value >= 0 && value <= 1L << 40,
                    "snapshotBytesPerSecond",
                    value,
                    "must not be negative and at most " + (1L << 40));
            config.snapshotBytesPerSecond = value;
            return this;
        }

        /**
         * In the dialect of raft-rs, where a snapshot is one message that its receiver has in memory whole: the most
         * bytes of data that one may have, sent or taken. 256 MiB by default, more than 0, at most 2,000 MiB.
         */
        public Builder maxSnapshotMessageBytes(int value) {
            require(
                    value > 0 && value <= MOST_MESSAGE_BYTES,
                    "maxSnapshotMessageBytes",
                    value,
                    "must be more than 0 and at most " + MOST_MESSAGE_BYTES);
            config.maxSnapshotMessageBytes = value;
            return this;
        }

        /**
         * How many requests may wait for answers, arriving and leaving ones each; 10,000 by default, more than 0. A
         * quarter more may arrive if they are from members or {@linkplain CallHandler#isEssential essential}.
         */
        public Builder maxCalls(int value) {
            config.maxCalls = positive(value, "maxCalls");
            return this;
        }

        /** How many addresses keep a connection open; 256 by default, more than 0. */
        public Builder maxConnections(int value) {
            config.maxConnections = positive(value, "maxConnections");
            return this;
        }

        /**
         * How many connections the port keeps; at least 48, by default one for each 128 KiB of heap. It keeps fewer if
         * the ports of the process would otherwise take more than about half of its free file descriptors. Clients get
         * two thirds; the requests of further ones are refused as {@link CallException.Kind#OVERLOADED}.
         */
        public Builder maxIncomingConnections(int value) {
            require(
                    value >= MIN_INCOMING_CONNECTIONS,
                    "maxIncomingConnections",
                    value,
                    "must be at least " + MIN_INCOMING_CONNECTIONS);
            config.maxIncomingConnections = value;
            return this;
        }

        /**
         * How many bytes of answers above 16 KiB may wait for the sockets of clients; more than 0. Smaller answers have a
         * further quarter of it, and members have the same amounts for themselves. By default all transports of the
         * process share an eighth of the heap.
         */
        public Builder maxAnswerBytes(long value) {
            require(value > 0, "maxAnswerBytes", value, "must be more than 0");
            config.answerBudget = new AnswerBudget(value);
            return this;
        }

        /** How many threads serve the connections; 2 by default, more than 0. */
        public Builder ioThreads(int value) {
            config.ioThreads = positive(value, "ioThreads");
            return this;
        }

        /** How long a stream may stay without its first frame; 10 s by default. */
        public Builder handshakeTimeout(Duration value) {
            config.handshakeTimeout = positive(value, "handshakeTimeout");
            return this;
        }

        /**
         * How long a peer may be silent before its connection is given up, and before one is given up that does not
         * come about; 4 s by default, the same on all nodes: a receiver gives four signs of life in that time.
         */
        public Builder silenceTimeout(Duration value) {
            config.silenceTimeout = positive(value, "silenceTimeout");
            return this;
        }

        /** How long a snapshot may make no progress before its connection is given up; 30 s by default. */
        public Builder snapshotStallTimeout(Duration value) {
            config.snapshotStallTimeout = positive(value, "snapshotStallTimeout");
            return this;
        }

        /**
         * How long a snapshot whose connection broke may wait to go on: its sender tries for that long, its receiver
         * keeps for that long what it has. 1 min by default.
         */
        public Builder snapshotResumeTimeout(Duration value) {
            config.snapshotResumeTimeout = positive(value, "snapshotResumeTimeout");
            return this;
        }

        /**
         * Checks the values.
         *
         * @throws IllegalArgumentException naming the field, its value and the rule
         */
        public GrpcTransportConfig build() {
            GrpcTransportConfig built = config.copy();
            built.check();
            built.listenAddress = HostPort.parse(listenAddress, "listenAddress");
            return built;
        }
    }
}
