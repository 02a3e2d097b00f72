package dev.coracle.transport.http;

import static dev.coracle.node.transport.Checks.positive;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.TransportSettings;
import io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/** How an {@link HttpTransport} behaves. Built by {@link #builder}, which checks every value; immutable. */
public final class HttpTransportConfig implements Cloneable {
    /** The default of {@link Builder#maxFrameBytes}: 16 MiB. */
    public static final int DEFAULT_MAX_FRAME_BYTES = TransportSettings.DEFAULT_MAX_FRAME_BYTES;

    /** The default of {@link Builder#maxSnapshotMessageBytes}: 256 MiB. */
    public static final int DEFAULT_MAX_SNAPSHOT_MESSAGE_BYTES = TransportSettings.DEFAULT_MAX_SNAPSHOT_MESSAGE_BYTES;

    final HttpSettings settings;

    private HttpTransportConfig(HttpSettings settings) {
        this.settings = settings;
    }

    /** A builder with the defaults. Id, cluster id, listen address, snapshot store and clock have none. */
    public static Builder builder() {
        return new Builder();
    }

    /** Collects the values. */
    public static final class Builder {
        private final HttpSettings settings = new HttpSettings();
        private String listenAddress = "";

        private Builder() {}

        /** This node's id; not 0. */
        public Builder id(long value) {
            settings.id = value;
            return this;
        }

        /** The one group that is carried; 0 by default. It is not told: all nodes must mean the same. */
        public Builder group(long value) {
            settings.group = value;
            return this;
        }

        /** The cluster; 0x1000 in raftexample. */
        public Builder clusterId(long value) {
            settings.clusterId = value;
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
            settings.advertisedUrls = List.copyOf(value);
            return this;
        }

        /** Where snapshots are read and stored. */
        public Builder snapshots(SnapshotStore value) {
            settings.snapshots = value;
            return this;
        }

        /** The time of day, which answers carry. Nothing depends on it. */
        public Builder clock(InstantSource value) {
            settings.clock = value;
            return this;
        }

        /**
         * TLS for those who call; without, by default. Who shall prove that he is a member must be asked for a
         * certificate here ({@code ClientAuth.REQUIRE}), and {@link #admission} must compare it with the id.
         */
        public Builder serverTls(SslContext value) {
            settings.serverTls = value;
            return this;
        }

        /** TLS for those who are called; without, by default. */
        public Builder clientTls(SslContext value) {
            settings.clientTls = value;
            return this;
        }

        /** Who may talk to this node; everybody, by default. */
        public Builder admission(Admission value) {
            settings.admission = value;
            return this;
        }

        /** Who hears what happens; nobody by default. */
        public Builder listener(TransportListener value) {
            settings.listener = value;
            return this;
        }

        /**
         * Whether a snapshot is posted as one message with its data, as raftexample must get it; true by default.
         * Otherwise its data follows its message, as between members of etcd, and neither side keeps it in memory. Both
         * are taken always.
         */
        public Builder snapshotsInMessages(boolean value) {
            settings.snapshotsInMessages = value;
            return this;
        }

        /**
         * Whether a node that was removed is told that it was for good, as etcd does; a raftexample exits at that. By
         * default it hears what a stranger hears, as from a raftexample.
         */
        public Builder tellRemoved(boolean value) {
            settings.tellRemoved = value;
            return this;
        }

        /**
         * The longest message that is sent or taken, in bytes; 16 MiB by default, at least 4 KiB, the same on all our
         * nodes. A message of one entry must fit: see {@link HttpTransport#maxEntryBytes}. Go nodes have no such limit.
         */
        public Builder maxFrameBytes(int value) {
            settings.maxFrameBytes(value);
            return this;
        }

        /**
         * The longest message with a snapshot's data within it that is taken, in bytes; 256 MiB by default, more than
         * 0. It is kept in memory, and no second one longer than a frame is taken at the same time.
         */
        public Builder maxSnapshotMessageBytes(int value) {
            settings.maxSnapshotMessageBytes = positive(value, "maxSnapshotMessageBytes");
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

        /** The most messages that wait to be posted to a peer that has opened no stream; 64 by default, more than 0. */
        public Builder maxPosts(int value) {
            settings.maxPosts = positive(value, "maxPosts");
            return this;
        }

        /** The pieces in which a snapshot is read and sent, in bytes; 256 KiB by default, more than 0. */
        public Builder chunkBytes(int value) {
            settings.chunkBytes(value);
            return this;
        }

        /** How many snapshots may arrive at once; 4 by default, more than 0. */
        public Builder maxIncomingSnapshots(int value) {
            settings.maxIncomingSnapshots(value);
            return this;
        }

        /**
         * How many connections others may open to this node; 1,024 by default, more than 0. Fewer are kept if the ports of
         * the process would otherwise take more than about half of its free file descriptors. A full port makes room by
         * closing connections that carry neither streams nor posts.
         */
        public Builder maxConnections(int value) {
            settings.maxConnections = positive(value, "maxConnections");
            return this;
        }

        /** How long a connection may stay without a first request; 10 s by default. */
        public Builder handshakeTimeout(Duration value) {
            settings.handshakeTimeout(value);
            return this;
        }

        /**
         * How long a peer may be silent on a stream, or leave a request without an answer, before the connection is
         * given up; 5 s by default, as in etcd. Streams from this node carry a sign of life three times in that time.
         */
        public Builder silenceTimeout(Duration value) {
            settings.silenceTimeout = positive(value, "silenceTimeout");
            return this;
        }

        /** How long a snapshot may make no progress before it is given up; 30 s by default. */
        public Builder snapshotStallTimeout(Duration value) {
            settings.snapshotStallTimeout(value);
            return this;
        }

        /** How long to wait before a stream is asked for again; 100 ms by default, as in etcd. */
        public Builder redialInterval(Duration value) {
            settings.redialInterval = positive(value, "redialInterval");
            return this;
        }

        /**
         * Checks the values.
         *
         * @throws IllegalArgumentException naming the field, its value and the rule
         */
        public HttpTransportConfig build() {
            HttpSettings built = (HttpSettings) settings.copy();
            built.check();
            built.listenAddress = PeerAddress.parse(listenAddress, built.serverTls != null, "listenAddress");
            return new HttpTransportConfig(built);
        }
    }
}
