package dev.coracle.transport.http;

import static dev.coracle.node.transport.Checks.positive;
import static dev.coracle.node.transport.Checks.present;
import static dev.coracle.node.transport.Checks.require;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.HostPort;
import io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** How an {@link HttpTransport} behaves. Built by {@link #builder}, which checks every value; immutable. */
public final class HttpTransportConfig implements Cloneable {
    /** The default of {@link Builder#maxFrameBytes}: 16 MiB. */
    public static final int DEFAULT_MAX_FRAME_BYTES = 16 << 20;

    /** The default of {@link Builder#maxSnapshotMessageBytes}: 256 MiB. */
    public static final int DEFAULT_MAX_SNAPSHOT_MESSAGE_BYTES = 256 << 20;

    /** More bytes than a message needs beside its one entry. */
    static final int OVERHEAD_BYTES = 1024;

    private static final int LEAST_FRAME_BYTES = 4 * OVERHEAD_BYTES;

    long id;
    long group;
    long clusterId;
    List<String> advertisedUrls = List.of();

    @SuppressWarnings("NullAway.Init") // build() sets it.
    HostPort listenAddress;

    @SuppressWarnings("NullAway.Init") // build() refuses null.
    SnapshotStore snapshots;

    @SuppressWarnings("NullAway.Init") // build() refuses null.
    InstantSource clock;

    @Nullable
    SslContext serverTls;

    @Nullable
    SslContext clientTls;

    Admission admission = Admission.OPEN;
    TransportListener listener = TransportListener.NONE;
    boolean snapshotsInMessages = true;
    boolean tellRemoved;
    int maxFrameBytes = DEFAULT_MAX_FRAME_BYTES;
    int maxSnapshotMessageBytes = DEFAULT_MAX_SNAPSHOT_MESSAGE_BYTES;
    long maxQueueBytes = 32L << 20;
    int maxQueueMessages = 65_536;
    int maxPosts = 64;
    int chunkBytes = 256 << 10;
    int maxIncomingSnapshots = 4;
    int maxConnections = 1_024;
    Duration handshakeTimeout = Duration.ofSeconds(10);
    Duration silenceTimeout = Duration.ofSeconds(5);
    Duration snapshotStallTimeout = Duration.ofSeconds(30);
    Duration redialInterval = Duration.ofMillis(100);

    private HttpTransportConfig() {}

    /** These values as they are now; the builder may change its own. */
    private HttpTransportConfig copy() {
        try {
            return (HttpTransportConfig) clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    private void check() {
        require(
                (serverTls == null) == (clientTls == null),
                "serverTls and clientTls",
                "",
                "must be given both or not at all: all members of a cluster speak TLS, or none does");
        present(snapshots, "snapshots");
        present(clock, "clock");
        require(id != 0, "id", id, "must not be 0, which means no node");
        for (String url : advertisedUrls) {
            PeerAddress.parse(url, serverTls != null, "advertisedUrls");
            require(url.contains("://"), "advertisedUrls", url, "must be a URL");
        }
    }

    /** A builder with the defaults. Id, cluster id, listen address, snapshot store and clock have none. */
    public static Builder builder() {
        return new Builder();
    }

    /** Whether the peers are spoken to in TLS. */
    boolean tls() {
        return clientTls != null;
    }

    /** Collects the values. */
    public static final class Builder {
        private final HttpTransportConfig config = new HttpTransportConfig();
        private String listenAddress = "";

        private Builder() {}

        /** This node's id; not 0. */
        public Builder id(long value) {
            config.id = value;
            return this;
        }

        /** The one group that is carried; 0 by default. It is not told: all nodes must mean the same. */
        public Builder group(long value) {
            config.group = value;
            return this;
        }

        /** The cluster; 0x1000 in raftexample. */
        public Builder clusterId(long value) {
            config.clusterId = value;
            return this;
        }

        /** Where to listen, a URL or {@code host:port}; port 0 leaves the choice to the system. */
        public Builder listenAddress(String value) {
            listenAddress = value;
            return this;
        }

        /**
         * The URLs of this node that it tells with each request, so that a node that does not know it yet can answer;
         * none by default, as raftexample does.
         */
        public Builder advertisedUrls(List<String> value) {
            config.advertisedUrls = List.copyOf(value);
            return this;
        }

        /** Where snapshots are read and stored. */
        public Builder snapshots(SnapshotStore value) {
            config.snapshots = value;
            return this;
        }

        /** The time of day, which answers carry. Nothing depends on it. */
        public Builder clock(InstantSource value) {
            config.clock = value;
            return this;
        }

        /**
         * TLS for those who call; without, by default. Who shall prove that he is a member must be asked for a
         * certificate here ({@code ClientAuth.REQUIRE}), and {@link #admission} must compare it with the id.
         */
        public Builder serverTls(SslContext value) {
            config.serverTls = value;
            return this;
        }

        /** TLS for those who are called; without, by default. */
        public Builder clientTls(SslContext value) {
            config.clientTls = value;
            return this;
        }

        /** Who may talk to this node; everybody, by default. */
        public Builder admission(Admission value) {
            config.admission = value;
            return this;
        }

        /** Who hears what happens; nobody by default. */
        public Builder listener(TransportListener value) {
            config.listener = value;
            return this;
        }

        /**
         * Whether a snapshot is posted as one message with its data, as raftexample must get it; true by default.
         * Otherwise its data follows its message, as between members of etcd, and neither side keeps it in memory. Both
         * are taken always.
         */
        public Builder snapshotsInMessages(boolean value) {
            config.snapshotsInMessages = value;
            return this;
        }

        /**
         * Whether a node that was removed is told that it was for good, as etcd does; a raftexample exits at that. By
         * default it hears what a stranger hears, as from a raftexample.
         */
        public Builder tellRemoved(boolean value) {
            config.tellRemoved = value;
            return this;
        }

        /**
         * The longest message that is sent or taken, in bytes; 16 MiB by default, at least 4 KiB, the same on all our
         * nodes. A message of one entry must fit: see {@link HttpTransport#maxEntryBytes}. Go nodes have no such limit.
         */
        public Builder maxFrameBytes(int value) {
            require(value >= LEAST_FRAME_BYTES, "maxFrameBytes", value, "must be at least " + LEAST_FRAME_BYTES);
            config.maxFrameBytes = value;
            return this;
        }

        /**
         * The longest message with a snapshot's data within it that is taken, in bytes; 256 MiB by default, more than
         * 0. It is kept in memory, and no second one longer than a frame is taken at the same time.
         */
        public Builder maxSnapshotMessageBytes(int value) {
            config.maxSnapshotMessageBytes = positive(value, "maxSnapshotMessageBytes");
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

        /** The most messages that wait to be posted to a peer that has opened no stream; 64 by default, more than 0. */
        public Builder maxPosts(int value) {
            config.maxPosts = positive(value, "maxPosts");
            return this;
        }

        /** The pieces in which a snapshot is read and sent, in bytes; 256 KiB by default, more than 0. */
        public Builder chunkBytes(int value) {
            config.chunkBytes = positive(value, "chunkBytes");
            return this;
        }

        /** How many snapshots may arrive at once; 4 by default, more than 0. */
        public Builder maxIncomingSnapshots(int value) {
            config.maxIncomingSnapshots = positive(value, "maxIncomingSnapshots");
            return this;
        }

        /**
         * How many connections others may open to this node; 1,024 by default, more than 0. Fewer are kept if the ports of
         * the process would otherwise take more than about half of its free file descriptors. A full port makes room by
         * closing connections that carry neither streams nor posts.
         */
        public Builder maxConnections(int value) {
            config.maxConnections = positive(value, "maxConnections");
            return this;
        }

        /** How long a connection may stay without a first request; 10 s by default. */
        public Builder handshakeTimeout(Duration value) {
            config.handshakeTimeout = positive(value, "handshakeTimeout");
            return this;
        }

        /**
         * How long a peer may be silent on a stream, or leave a request without an answer, before the connection is
         * given up; 5 s by default, as in etcd. Streams from this node carry a sign of life three times in that time.
         */
        public Builder silenceTimeout(Duration value) {
            config.silenceTimeout = positive(value, "silenceTimeout");
            return this;
        }

        /** How long a snapshot may make no progress before it is given up; 30 s by default. */
        public Builder snapshotStallTimeout(Duration value) {
            config.snapshotStallTimeout = positive(value, "snapshotStallTimeout");
            return this;
        }

        /** How long to wait before a stream is asked for again; 100 ms by default, as in etcd. */
        public Builder redialInterval(Duration value) {
            config.redialInterval = positive(value, "redialInterval");
            return this;
        }

        /**
         * Checks the values.
         *
         * @throws IllegalArgumentException naming the field, its value and the rule
         */
        public HttpTransportConfig build() {
            HttpTransportConfig built = config.copy();
            built.check();
            built.listenAddress = PeerAddress.parse(listenAddress, built.serverTls != null, "listenAddress");
            return built;
        }
    }
}
