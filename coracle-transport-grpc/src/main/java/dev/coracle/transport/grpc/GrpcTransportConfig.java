package dev.coracle.transport.grpc;

import static dev.coracle.node.transport.Checks.positive;
import static dev.coracle.node.transport.Checks.require;

import dev.coracle.codec.Dialect;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.TransportSettings;
import dev.coracle.raft.RandomSource;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.port.ReplyBudget;
import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import java.time.Duration;

/** How a {@link GrpcTransport} behaves. Built by {@link #builder}, which checks every value; immutable. */
public final class GrpcTransportConfig implements Cloneable {
    /** The default of {@link Builder#maxFrameBytes}: 16 MiB. */
    public static final int DEFAULT_MAX_FRAME_BYTES = TransportSettings.DEFAULT_MAX_FRAME_BYTES;

    /** The default of {@link Builder#snapshotBytesPerSecond}: 100 MiB. */
    public static final long DEFAULT_SNAPSHOT_BYTES_PER_SECOND = GrpcSettings.DEFAULT_SNAPSHOT_BYTES_PER_SECOND;

    /** The default of {@link Builder#maxOutgoingSnapshots} and of {@link Builder#maxIncomingSnapshots}. */
    public static final int DEFAULT_MAX_SNAPSHOTS = TransportSettings.DEFAULT_MAX_SNAPSHOTS;

    /** The default of {@link Builder#maxCalls}. */
    public static final int DEFAULT_MAX_CALLS = GrpcSettings.DEFAULT_MAX_CALLS;

    private static final int MAX_MESSAGE_BYTES = 2_000 << 20;
    private static final int MIN_INCOMING_CONNECTIONS = 48;

    final GrpcSettings settings;

    private GrpcTransportConfig(GrpcSettings settings) {
        this.settings = settings;
    }

    /** A builder with the defaults. Id, cluster id, listen address, snapshot store and random source have none. */
    public static Builder builder() {
        return new Builder();
    }

    /** Collects the values. */
    public static final class Builder {
        private final GrpcSettings settings = new GrpcSettings();
        private String listenAddress = "";

        private Builder() {}

        /** This node's id; not 0. */
        public Builder id(long value) {
            settings.id = value;
            return this;
        }

        /** The one group that is carried; 0 by default. */
        public Builder group(long value) {
            settings.group = value;
            return this;
        }

        /**
         * Whether this node is a host, to whose transport further groups can be {@linkplain GrpcTransport#attach attached};
         * false by default. A host's id is below 2^32, its group is 0 and its dialect is native. All limits are shared
         * between its groups.
         */
        public Builder host(boolean value) {
            settings.host = value;
            return this;
        }

        /** The cluster; not 0. */
        public Builder clusterId(long value) {
            settings.clusterId = value;
            return this;
        }

        /** The identity of this node's data directory. */
        public Builder incarnation(long value) {
            settings.incarnation = value;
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
            settings.dialect = value;
            return this;
        }

        /** Where snapshots are read and stored. */
        public Builder snapshots(SnapshotStore value) {
            settings.snapshots = value;
            return this;
        }

        /** Chance, for the waits between attempts. Called by one thread at a time. */
        public Builder random(RandomSource value) {
            settings.random = value;
            return this;
        }

        /** TLS for those who call; without, by default. */
        public Builder serverCredentials(ServerCredentials value) {
            settings.serverCredentials = value;
            return this;
        }

        /** TLS for those who are called; without, by default. */
        public Builder channelCredentials(ChannelCredentials value) {
            settings.channelCredentials = value;
            return this;
        }

        /** Who may talk to this node; everybody whose handshake fits, by default. */
        public Builder admission(Admission value) {
            settings.admission = value;
            return this;
        }

        /** Who hears of refusals; nobody by default. */
        public Builder listener(TransportListener value) {
            settings.listener = value;
            return this;
        }

        /** What answers the framework's requests; by default all are refused. */
        public Builder callHandler(CallHandler value) {
            settings.callHandler = value;
            return this;
        }

        /** What answers raftify's requests; without one, only its messages are served, and those in its dialect. */
        public Builder raftServiceHandler(RaftServiceHandler value) {
            settings.raftServiceHandler = value;
            return this;
        }

        /**
         * The longest frame that is sent or taken, in bytes; 16 MiB by default, at least 4 KiB, the same on all nodes.
         * A message of one entry must fit: see {@link GrpcTransport#maxEntryBytes}.
         */
        public Builder maxFrameBytes(int value) {
            settings.maxFrameBytes(value);
            return this;
        }

        /** The most messages in a frame, sent or taken; 65,536 by default, more than 0, the same on all nodes. */
        public Builder maxFrameMessages(int value) {
            settings.maxFrameMessages = positive(value, "maxFrameMessages");
            return this;
        }

        /** The most bytes of messages that wait for one peer; 32 MiB by default, more than 0. */
        public Builder maxQueueBytes(long value) {
            settings.maxQueueBytes(value);
            return this;
        }

        /** The most messages that wait for one peer; 65,536 by default, more than 0. */
        public Builder maxQueueMessages(int value) {
            settings.maxQueueMessages(value);
            return this;
        }

        /** The pieces in which a snapshot travels, in bytes; 256 KiB by default, more than 0. */
        public Builder chunkBytes(int value) {
            settings.chunkBytes(value);
            return this;
        }

        /**
         * How many snapshots may arrive at once, those included that wait for their sender to go on; 4 by default, more
         * than 0. A sender beyond it tries again until {@link #snapshotResumeTimeout}.
         */
        public Builder maxIncomingSnapshots(int value) {
            settings.maxIncomingSnapshots(value);
            return this;
        }

        /** How many snapshots may leave at once; 4 by default, more than 0. Further ones wait for their turn. */
        public Builder maxOutgoingSnapshots(int value) {
            settings.maxOutgoingSnapshots = positive(value, "maxOutgoingSnapshots");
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
            settings.snapshotBytesPerSecond = value;
            return this;
        }

        /**
         * In the dialect of raft-rs, where a snapshot is one message that its receiver has in memory whole: the most
         * bytes of data that one may have, sent or taken. 256 MiB by default, more than 0, at most 2,000 MiB.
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
         * How many requests may wait for answers, arriving and leaving ones each; 10,000 by default, more than 0. A
         * quarter more may arrive if they are from members or {@linkplain CallHandler#isEssential essential}.
         */
        public Builder maxCalls(int value) {
            settings.maxCalls = positive(value, "maxCalls");
            return this;
        }

        /** How many addresses keep a connection open; 256 by default, more than 0. */
        public Builder maxConnections(int value) {
            settings.maxConnections = positive(value, "maxConnections");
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
            settings.maxIncomingConnections = value;
            return this;
        }

        /**
         * How many bytes of answers above 16 KiB may wait for the sockets of clients; more than 0. Smaller answers have a
         * further quarter of it, and members have the same amounts for themselves. By default all transports of the
         * process share an eighth of the heap.
         */
        public Builder maxAnswerBytes(long value) {
            require(value > 0, "maxAnswerBytes", value, "must be more than 0");
            settings.replyBudget = new ReplyBudget(value);
            return this;
        }

        /** How many threads serve the connections; 2 by default, more than 0. */
        public Builder ioThreads(int value) {
            settings.ioThreads = positive(value, "ioThreads");
            return this;
        }

        /**
         * How many further threads serve the accepted gRPC connections, so that a flood of gRPC calls does not hold up the messages
         * and requests that travel in frames. With 0, the default, the {@linkplain #ioThreads other threads} serve these too.
         */
        public Builder grpcThreads(int value) {
            require(value >= 0, "grpcThreads", value, "must not be negative");
            settings.grpcThreads = value;
            return this;
        }

        /** How long a stream may stay without its first frame; 10 s by default. */
        public Builder handshakeTimeout(Duration value) {
            settings.handshakeTimeout(value);
            return this;
        }

        /**
         * How long a peer may be silent before its connection is given up, and before one is given up that does not
         * come about; 4 s by default, the same on all nodes: a receiver gives four signs of life in that time.
         */
        public Builder silenceTimeout(Duration value) {
            settings.silenceTimeout = positive(value, "silenceTimeout");
            return this;
        }

        /** How long a snapshot may make no progress before its connection is given up; 30 s by default. */
        public Builder snapshotStallTimeout(Duration value) {
            settings.snapshotStallTimeout(value);
            return this;
        }

        /**
         * How long a snapshot whose connection broke may wait to go on: its sender tries for that long, its receiver
         * keeps for that long what it has. 1 min by default.
         */
        public Builder snapshotResumeTimeout(Duration value) {
            settings.snapshotResumeTimeout = positive(value, "snapshotResumeTimeout");
            return this;
        }

        /**
         * Checks the values.
         *
         * @throws IllegalArgumentException naming the field, its value and the rule
         */
        public GrpcTransportConfig build() {
            GrpcSettings built = (GrpcSettings) settings.copy();
            built.check();
            built.listenAddress = HostPort.parse(listenAddress, "listenAddress");
            return new GrpcTransportConfig(built);
        }
    }
}
