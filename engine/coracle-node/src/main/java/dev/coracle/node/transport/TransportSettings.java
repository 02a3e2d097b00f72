package dev.coracle.node.transport;

import static dev.coracle.node.transport.TransportSettingsValidator.present;
import static dev.coracle.node.transport.TransportSettingsValidator.require;

import dev.coracle.node.SnapshotStore;
import java.time.Duration;

/**
 * The settings that all transports have, with their defaults and checks. A transport works with a copy, which is not
 * modified.
 */
public abstract class TransportSettings implements Cloneable {
    /** The default of {@link #maxFrameBytes}. */
    public static final int DEFAULT_MAX_FRAME_BYTES = 16 << 20;

    /** The default of {@link #maxSnapshotMessageBytes}. */
    public static final int DEFAULT_MAX_SNAPSHOT_MESSAGE_BYTES = 256 << 20;

    /** The default of {@link #maxIncomingSnapshots}. */
    public static final int DEFAULT_MAX_SNAPSHOTS = 4;

    /** This node's id. */
    public long id;

    /** The id of the only Raft group whose messages the transport carries. */
    public long group;

    /** The cluster's id. */
    public long clusterId;

    /** The address on which the transport listens. */
    @SuppressWarnings("NullAway.Init") // Set before use.
    public HostPort listenAddress;

    /** The store from which outgoing snapshots are read, and to which incoming ones are written. */
    @SuppressWarnings("NullAway.Init") // check() rejects null.
    public SnapshotStore snapshots;

    /** The maximum size of a frame, the unit in which messages are sent. */
    public int maxFrameBytes = DEFAULT_MAX_FRAME_BYTES;

    /** The maximum number of bytes queued for one peer. */
    public long maxQueueBytes = 32L << 20;

    /** The maximum number of messages queued for one peer. */
    public int maxQueueMessages = 65_536;

    /** The size of the chunks in which a snapshot is sent. */
    public int chunkBytes = 256 << 10;

    /** The maximum number of snapshots that are received at the same time. */
    public int maxIncomingSnapshots = DEFAULT_MAX_SNAPSHOTS;

    /** How long a new connection may stay silent before it is closed. */
    public Duration handshakeTimeout = Duration.ofSeconds(10);

    /** How long a snapshot transfer may make no progress before it is cancelled. */
    public Duration snapshotStallTimeout = Duration.ofSeconds(30);

    /** The maximum size of a snapshot that is sent inside a single message. */
    public int maxSnapshotMessageBytes = DEFAULT_MAX_SNAPSHOT_MESSAGE_BYTES;

    /** Checks that the required settings are present, and that the settings are consistent with each other. */
    public void check() {
        present(snapshots, "snapshots");
        require(id != 0, "id", id, "must not be 0, which means no node");
    }

    /** Returns a copy of these settings, so that later changes do not affect the transport. */
    public final TransportSettings copy() {
        try {
            return (TransportSettings) clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }
}
