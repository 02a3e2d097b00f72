package dev.coracle.transport.http;

import static dev.coracle.node.transport.TransportSettingsValidator.positive;
import static dev.coracle.node.transport.TransportSettingsValidator.require;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.TransportSettings;
import io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/**
 * The immutable configuration of an {@link HttpTransport}. Create it with {@link #builder}, which validates all values.
 */
public final class HttpTransportConfig implements Cloneable {
    /** The default value of {@link Builder#maxFrameBytes}, which is 16 MiB. */
    public static final int DEFAULT_MAX_FRAME_BYTES = TransportSettings.DEFAULT_MAX_FRAME_BYTES;

    /** The default value of {@link Builder#maxSnapshotMessageBytes}, which is 256 MiB. */
    public static final int DEFAULT_MAX_SNAPSHOT_MESSAGE_BYTES = TransportSettings.DEFAULT_MAX_SNAPSHOT_MESSAGE_BYTES;

    private static final int MIN_FRAME_BYTES = 4 << 10;

    final HttpSettings settings;

    private HttpTransportConfig(HttpSettings settings) {
        this.settings = settings;
    }

    /**
     * Returns a builder with the default values. The node ID, cluster ID, listen address, snapshot store and clock are
     * required.
     */
    public static Builder builder() {
        return new Builder();
    }

    /** A builder for an {@link HttpTransportConfig}. */
    public static final class Builder {
        private final HttpSettings settings = new HttpSettings();
        private String listenAddress = "";

        private Builder() {}

        /** Sets this node's ID, which must not be 0. */
        public Builder id(long value) {
            settings.id = value;
            return this;
        }

        /**
         * Sets the ID of the Raft group whose messages the transport carries. The protocol does not transmit it, so all
         * nodes must use the same value. The default is 0.
         */
        public Builder group(long value) {
            settings.group = value;
            return this;
        }

        /** Sets the cluster's ID. etcd's raftexample uses 0x1000. */
        public Builder clusterId(long value) {
            settings.clusterId = value;
            return this;
        }

        /** Sets the address to listen on, as a URL or {@code host:port}. Port 0 selects a free port. */
        public Builder listenAddress(String value) {
            listenAddress = value;
            return this;
        }

        /**
         * Sets the URLs that this node advertises in each request, so that a peer that does not know it yet can
         * respond. By default, none are advertised, as in raftexample.
         */
        public Builder advertisedUrls(List<String> value) {
            settings.advertisedUrls = List.copyOf(value);
            return this;
        }

        /** Sets the store from which outgoing snapshots are read, and to which incoming snapshots are written. */
        public Builder snapshots(SnapshotStore value) {
            settings.snapshots = value;
            return this;
        }

        /** Sets the wall clock for the timestamps in HTTP responses. It is not used for anything else. */
        public Builder clock(InstantSource value) {
            settings.clock = value;
            return this;
        }

        /**
         * Sets the TLS context for incoming connections. By default, they are not encrypted. To authenticate members,
         * require client certificates ({@code ClientAuth.REQUIRE}), and match them against the node ID in
         * {@link #admission}.
         */
        public Builder serverTls(SslContext value) {
            settings.serverTls = value;
            return this;
        }

        /** Sets the TLS context for outgoing connections. By default, they are not encrypted. */
        public Builder clientTls(SslContext value) {
            settings.clientTls = value;
            return this;
        }

        /** Sets the policy that decides which peers are accepted. By default, all are. */
        public Builder admission(Admission value) {
            settings.admission = value;
            return this;
        }

        /** Sets the listener for network events. By default there is none. */
        public Builder listener(TransportListener value) {
            settings.listener = value;
            return this;
        }

        /**
         * Sets whether an outgoing snapshot's data is embedded in its Raft message, as etcd's raftexample requires. The
         * default is true. If false, the data is streamed after the message, as etcd servers do, and neither side holds
         * it in memory. Incoming snapshots are accepted in both forms, regardless of this setting.
         */
        public Builder snapshotsInMessages(boolean value) {
            settings.snapshotsInMessages = value;
            return this;
        }

        /**
         * Sets whether this node tells a removed node that it has been permanently removed from the cluster, as etcd
         * does. A node of etcd's raftexample exits when it gets that response. The default is false, in which case a
         * removed node gets the same response as an unknown node.
         */
        public Builder tellRemoved(boolean value) {
            settings.tellRemoved = value;
            return this;
        }

        /**
         * Sets the maximum size of a sent or received message, in bytes. Must be at least 4 KiB and the same on all
         * Coracle nodes; Go nodes have no such limit. The default is 16 MiB. The value also limits the size of a log
         * entry; see {@link HttpTransport#maxEntryBytes}.
         */
        public Builder maxFrameBytes(int value) {
            require(value >= MIN_FRAME_BYTES, "maxFrameBytes", value, "must be at least " + MIN_FRAME_BYTES);
            settings.maxFrameBytes = value;
            return this;
        }

        /**
         * Sets the maximum size of a received message with an embedded snapshot, in bytes. Must be positive. The
         * default is 256 MiB. Because such a message is held in memory, the transport receives only one message larger
         * than {@link #maxFrameBytes} at a time.
         */
        public Builder maxSnapshotMessageBytes(int value) {
            settings.maxSnapshotMessageBytes = positive(value, "maxSnapshotMessageBytes");
            return this;
        }

        /**
         * Sets the maximum total size of the messages queued for one peer, in bytes. Must be positive. The default is
         * 32 MiB.
         */
        public Builder maxQueueBytes(long value) {
            require(value > 0, "maxQueueBytes", value, "must be more than 0");
            settings.maxQueueBytes = value;
            return this;
        }

        /** Sets the maximum number of messages queued for one peer. Must be positive. The default is 65,536. */
        public Builder maxQueueMessages(int value) {
            settings.maxQueueMessages = positive(value, "maxQueueMessages");
            return this;
        }

        /**
         * Sets the maximum number of messages queued to be sent by POST to a peer that has no open stream. Must be
         * positive. The default is 64.
         */
        public Builder maxPosts(int value) {
            settings.maxPosts = positive(value, "maxPosts");
            return this;
        }

        /**
         * Sets the size of the chunks in which a snapshot is read and sent, in bytes. Must be positive. The default is
         * 256 KiB.
         */
        public Builder chunkBytes(int value) {
            settings.chunkBytes = positive(value, "chunkBytes");
            return this;
        }

        /** Sets the maximum number of concurrent incoming snapshot transfers. Must be positive. The default is 4. */
        public Builder maxIncomingSnapshots(int value) {
            settings.maxIncomingSnapshots = positive(value, "maxIncomingSnapshots");
            return this;
        }

        /**
         * Sets the maximum number of incoming connections. Must be positive. The default is 1,024. The limit is lowered
         * if the process's ports would otherwise use more than about half of its free file descriptors. At the limit,
         * connections that carry neither streams nor POSTs are evicted.
         */
        public Builder maxConnections(int value) {
            settings.maxConnections = positive(value, "maxConnections");
            return this;
        }

        /**
         * Sets how long a new connection may take to send its first request before it is closed. The default is 10
         * seconds.
         */
        public Builder handshakeTimeout(Duration value) {
            settings.handshakeTimeout = positive(value, "handshakeTimeout");
            return this;
        }

        /**
         * Sets how long a stream may be idle, or a request may go without a response, before the connection is closed.
         * The default is 5 seconds, as in etcd. This node sends three keepalives on its streams within this time.
         */
        public Builder silenceTimeout(Duration value) {
            settings.silenceTimeout = positive(value, "silenceTimeout");
            return this;
        }

        /** Sets how long a snapshot transfer may make no progress before it is aborted. The default is 30 seconds. */
        public Builder snapshotStallTimeout(Duration value) {
            settings.snapshotStallTimeout = positive(value, "snapshotStallTimeout");
            return this;
        }

        /** Sets the delay before a lost stream is requested again. The default is 100 ms, as in etcd. */
        public Builder redialInterval(Duration value) {
            settings.redialInterval = positive(value, "redialInterval");
            return this;
        }

        /**
         * Validates the values and builds the configuration.
         *
         * @throws IllegalArgumentException if a value is invalid; the message names the setting, its value and the
         *     constraint
         */
        public HttpTransportConfig build() {
            HttpSettings built = (HttpSettings) settings.copy();
            built.check();
            built.listenAddress = PeerAddress.parse(listenAddress, built.serverTls != null, "listenAddress");
            return new HttpTransportConfig(built);
        }
    }
}
