package dev.coracle.transport.tcp.internal.endpoint;

import static dev.coracle.node.transport.TransportSettingsValidator.positive;
import static dev.coracle.node.transport.TransportSettingsValidator.require;

import dev.coracle.codec.Dialect;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.TransportSettings;
import dev.coracle.raft.RandomSource;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;
import dev.coracle.transport.tcp.internal.port.ReplyMemoryLimiter;
import dev.coracle.transport.tcp.internal.spi.Admission;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.RaftServiceHandler;
import dev.coracle.transport.tcp.internal.spi.TransportListener;
import java.time.Duration;
import java.util.Objects;

/**
 * The immutable configuration of a {@link TcpTransport}. Create it with {@link #builder}, which validates all values.
 */
public final class TcpTransportConfig implements Cloneable {
    /** The default value of {@link Builder#maxFrameBytes}, which is 16 MiB. */
    public static final int DEFAULT_MAX_FRAME_BYTES = TransportSettings.DEFAULT_MAX_FRAME_BYTES;

    /** The default value of {@link Builder#snapshotBytesPerSecond}, which is 100 MiB. */
    public static final long DEFAULT_SNAPSHOT_BYTES_PER_SECOND = TcpSettings.DEFAULT_SNAPSHOT_BYTES_PER_SECOND;

    /** The default of {@link Builder#maxOutgoingSnapshots} and of {@link Builder#maxIncomingSnapshots}. */
    public static final int DEFAULT_MAX_SNAPSHOTS = TransportSettings.DEFAULT_MAX_SNAPSHOTS;

    /** The default of {@link Builder#maxCalls}. */
    public static final int DEFAULT_MAX_CALLS = TcpSettings.DEFAULT_MAX_CALLS;

    private static final int MAX_MESSAGE_BYTES = 2_000 << 20;
    private static final int MIN_INCOMING_CONNECTIONS = 48;

    public final TcpSettings settings;

    private TcpTransportConfig(TcpSettings settings) {
        this.settings = settings;
    }

    /**
     * Returns a builder with the default values. The node ID, cluster ID, listen address, snapshot store and random
     * source are required.
     */
    public static Builder builder() {
        return new Builder();
    }

    /** A builder for a {@link TcpTransportConfig}. */
    public static final class Builder {
        private final TcpSettings settings = new TcpSettings();
        private String listenAddress = "";

        private Builder() {}

        /** Sets this node's ID, which must not be 0. */
        public Builder id(long value) {
            settings.id = value;
            return this;
        }

        /**
         * Sets whether this node is a multi-group host, which lets further Raft groups
         * {@linkplain TcpTransport#attach share its transport}. The default is false. A host must have an ID below
         * 2^32, group ID 0 and the native dialect. Its groups share all limits.
         */
        public Builder host(boolean value) {
            settings.host = value;
            return this;
        }

        /** Sets the cluster's ID, which must not be 0. */
        public Builder clusterId(long value) {
            settings.clusterId = value;
            return this;
        }

        /** Sets this node's incarnation, the unique ID of its data directory. */
        public Builder incarnation(long value) {
            settings.incarnation = value;
            return this;
        }

        /** Sets the {@code host:port} address to listen on. Port 0 selects a free port. */
        public Builder listenAddress(String value) {
            listenAddress = value;
            return this;
        }

        /**
         * Sets the cluster's wire protocol (dialect). The default is the native dialect. With {@link Dialect#RAFT_RS},
         * each message is sent as one call to raftify's service, and a snapshot's data is embedded in its message.
         */
        public Builder dialect(Dialect value) {
            settings.dialect = value;
            return this;
        }

        /** Sets the store from which outgoing snapshots are read, and to which incoming snapshots are written. */
        public Builder snapshots(SnapshotStore value) {
            settings.snapshots = value;
            return this;
        }

        /** Sets the source of random jitter for retry backoff. It is called by one thread at a time. */
        public Builder random(RandomSource value) {
            settings.random = value;
            return this;
        }

        /** Enables mutual TLS for incoming and outgoing connections. By default, they are not encrypted. */
        public Builder tls(TlsCredentials server, TlsCredentials channel) {
            settings.serverCredentials = Objects.requireNonNull(server, "server");
            settings.channelCredentials = Objects.requireNonNull(channel, "channel");
            return this;
        }

        /**
         * Sets the policy that decides which peers and clients are accepted. By default, every peer with a valid
         * handshake is accepted.
         */
        public Builder admission(Admission value) {
            settings.admission = value;
            return this;
        }

        /** Sets the listener for connection events and refusals. By default there is none. */
        public Builder listener(TransportListener value) {
            settings.listener = value;
            return this;
        }

        /** Sets the handler for incoming requests. By default, all requests are refused. */
        public Builder callHandler(CallHandler value) {
            settings.callHandler = value;
            return this;
        }

        /**
         * Sets the handler for the gRPC service of raftify, a Rust Raft framework. Without a handler, the service
         * accepts only Raft messages, and only if the cluster uses the raft-rs dialect.
         */
        public Builder raftServiceHandler(RaftServiceHandler value) {
            settings.raftServiceHandler = value;
            return this;
        }

        /**
         * Sets the maximum size of a sent or received frame, in bytes. Must be at least 4 KiB and the same on all
         * nodes. The default is 16 MiB. The value also limits the size of a log entry; see
         * {@link TcpTransport#maxEntryBytes}.
         */
        public Builder maxFrameBytes(int value) {
            settings.maxFrameBytes(value);
            return this;
        }

        /**
         * Sets the maximum number of messages in a sent or received frame. Must be positive and the same on all nodes.
         * The default is 65,536.
         */
        public Builder maxFrameMessages(int value) {
            settings.maxFrameMessages = positive(value, "maxFrameMessages");
            return this;
        }

        /**
         * Sets the maximum total size of the messages queued for one peer, in bytes. Must be positive. The default is
         * 32 MiB.
         */
        public Builder maxQueueBytes(long value) {
            settings.maxQueueBytes(value);
            return this;
        }

        /**
         * Sets the size of the chunks in which a snapshot is sent, in bytes. Must be positive. The default is 256 KiB.
         */
        public Builder chunkBytes(int value) {
            settings.chunkBytes(value);
            return this;
        }

        /**
         * Sets the maximum number of concurrent incoming snapshot transfers, including interrupted ones that are
         * waiting to resume. Must be positive. The default is 4. A rejected sender retries until
         * {@link #snapshotResumeTimeout}.
         */
        public Builder maxIncomingSnapshots(int value) {
            settings.maxIncomingSnapshots(value);
            return this;
        }

        /**
         * Sets the maximum number of concurrent outgoing snapshot transfers. Further transfers are queued. Must be
         * positive. The default is 4.
         */
        public Builder maxOutgoingSnapshots(int value) {
            settings.maxOutgoingSnapshots = positive(value, "maxOutgoingSnapshots");
            return this;
        }

        /**
         * Sets the total bandwidth limit for snapshots in bytes per second, which applies separately to sending and to
         * receiving. Must be between {@link #chunkBytes} and 1 TiB, or 0 for no limit. The default is 100 MiB per
         * second, which leaves bandwidth for other messages on a gigabit link.
         */
        public Builder snapshotBytesPerSecond(long value) {
            require(
                    value >= 0 && value <= 1L << 40,
                    "snapshotBytesPerSecond",
                    value,
                    "must not be negative and at most " + (1L << 40));
            settings.snapshotBytesPerSecond = value;
            return this;
        }

        /**
         * Sets the maximum size of a sent or received snapshot with the raft-rs dialect, in which a snapshot is a
         * single message that the receiver holds in memory. Must be positive and at most 2,000 MiB. The default is 256
         * MiB.
         */
        public Builder maxSnapshotMessageBytes(int value) {
            require(
                    value > 0 && value <= MAX_MESSAGE_BYTES,
                    "maxSnapshotMessageBytes",
                    value,
                    "must be more than 0 and at most " + MAX_MESSAGE_BYTES);
            settings.maxSnapshotMessageBytes = value;
            return this;
        }

        /**
         * Sets the maximum number of in-flight requests, which applies separately to incoming and outgoing requests.
         * Must be positive. The default is 10,000. Incoming requests from members and
         * {@linkplain CallHandler#isEssential essential} requests may exceed the limit by a quarter.
         */
        public Builder maxCalls(int value) {
            settings.maxCalls = positive(value, "maxCalls");
            return this;
        }

        /**
         * Sets the maximum number of incoming connections. Must be at least 48. The default is one connection per 128
         * KiB of heap. The transport lowers the limit if the connections of all ports in this process could otherwise
         * use more than about half of the free file descriptors.
         *
         * <p>Clients may use two thirds of the connections. Requests from additional clients are refused as
         * {@link CallException.Kind#OVERLOADED}.
         */
        public Builder maxIncomingConnections(int value) {
            require(
                    value >= MIN_INCOMING_CONNECTIONS,
                    "maxIncomingConnections",
                    value,
                    "must be at least " + MIN_INCOMING_CONNECTIONS);
            settings.maxIncomingConnections = value;
            return this;
        }

        /**
         * Sets the memory limit, in bytes, for responses that are waiting to be written to the network. Must be
         * positive. By default, all transports in a process share a limit of an eighth of the heap.
         *
         * <p>The limit applies to responses larger than 16 KiB. Smaller responses have a separate limit, which is a
         * quarter of this value. Responses to clients and responses to cluster members are counted separately, and each
         * kind may use the full limits.
         */
        public Builder maxAnswerBytes(long value) {
            require(value > 0, "maxAnswerBytes", value, "must be more than 0");
            settings.replyBudget = new ReplyMemoryLimiter(value);
            return this;
        }

        /** Sets the number of network I/O threads. Must be positive. The default is 2. */
        public Builder ioThreads(int value) {
            settings.ioThreads = positive(value, "ioThreads");
            return this;
        }

        /**
         * Sets how long a new stream may take to send its first frame before it is closed. The default is 10 seconds.
         */
        public Builder handshakeTimeout(Duration value) {
            settings.handshakeTimeout(value);
            return this;
        }

        /**
         * Sets how long a peer may be unresponsive before its connection is closed, which is also the timeout for
         * connecting. A receiver sends four keepalives within this time, so the value must be the same on all nodes.
         * The default is 4 seconds.
         */
        public Builder silenceTimeout(Duration value) {
            settings.silenceTimeout = positive(value, "silenceTimeout");
            return this;
        }

        /**
         * Sets how long a snapshot transfer may make no progress before its connection is closed. The default is 30
         * seconds.
         */
        public Builder snapshotStallTimeout(Duration value) {
            settings.snapshotStallTimeout(value);
            return this;
        }

        /**
         * Sets how long an interrupted snapshot transfer can be resumed. During this time, the sender keeps retrying
         * and the receiver keeps the partial data. The default is 1 minute.
         */
        public Builder snapshotResumeTimeout(Duration value) {
            settings.snapshotResumeTimeout = positive(value, "snapshotResumeTimeout");
            return this;
        }

        /**
         * Validates the values and builds the configuration.
         *
         * @throws IllegalArgumentException if a value is invalid; the message names the setting, its value and the
         *     constraint
         */
        public TcpTransportConfig build() {
            TcpSettings built = (TcpSettings) settings.copy();
            built.check();
            require(
                    built.dialect == Dialect.NATIVE || GrpcSupport.INSTALLED.isPresent(),
                    "dialect",
                    built.dialect,
                    GrpcSupport.NEEDS_MODULE);
            built.listenAddress = HostPort.parse(listenAddress, "listenAddress");
            return new TcpTransportConfig(built);
        }
    }
}
