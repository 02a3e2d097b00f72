package dev.coracle.node;

import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * What the log drives, as bytes. Called by one thread, the applier's, in the order of the log, the same on every node.
 * An exception out of {@code apply} or {@code restore} stops the node: the states of the nodes could differ from there.
 */
public interface StateMachine {
    /** A view of the state, pinned at one index, that is written while {@code apply} goes on. */
    interface PinnedSnapshot extends AutoCloseable {
        /** Writes the pinned state. Called once, by another thread than the applier's. */
        void writeTo(OutputStream out) throws IOException;

        /** How many bytes the snapshot has copied to files beside its data. Asked after {@link #writeTo}. */
        default long copiedBytes() {
            return 0;
        }

        /** Unpins. Called by the thread that wrote, also if writing failed or never began. */
        @Override
        void close();
    }

    /** Called before all else, unless the node begins with a {@link #restore}. */
    default void beginEmpty() throws StorageException {}

    /**
     * Applies a committed entry that carries data.
     *
     * @return what the proposer's reply gets, on the node that proposed the entry; a {@link Failure} fails its request
     */
    @Nullable
    Object apply(long index, long term, byte[] data);

    /**
     * The same for an entry with a context, which etcd's programs do not have; null for none. What this returns counts;
     * by default the context is ignored.
     */
    default @Nullable Object apply(long index, long term, byte[] data, byte @Nullable [] context) {
        return apply(index, term, data);
    }

    /** Notes a configuration that takes effect at {@code index}, with the change that led to it. */
    default void configurationChanged(long index, ConfChangeV2 change, ConfState configuration) {}

    /**
     * Asked before each {@link #snapshot}, by the loop's thread, so it must be thread-safe and must not block. True, the
     * default, is followed by that call unless the node stops. False postpones the snapshot, and the node asks again.
     */
    default boolean reserveSnapshot() {
        return true;
    }

    /** Pins the state as of the last applied entry. Must not take long. */
    PinnedSnapshot snapshot();

    /** The same with what the snapshot will cover. The node calls only this method. */
    default PinnedSnapshot snapshot(SnapshotMetadata metadata) {
        return snapshot();
    }

    /**
     * The size of the files that the last written or restored snapshot has beside its data. Asked by the loop's thread, so it
     * must be thread-safe and must not block.
     */
    default long snapshotFileBytes() {
        return 0;
    }

    /**
     * Why not even a new snapshot could be sent, or null. Meanwhile the node warns with this text, leaves leadership to others
     * if it can, and does not replace its newest snapshot after a failed transfer; a request that would reuse that one fails.
     * Asked by the loop's thread, so it must be thread-safe and must not block.
     */
    default @Nullable String snapshotFault() {
        return null;
    }

    /** Replaces the state by a snapshot's. An exception whose cause is a {@link StorageException} is reported as that. */
    void restore(SnapshotMetadata metadata, InputStream data) throws IOException;

    /** Called once when the node has stopped, after all other calls of the applier. Must not throw. */
    default void end() {}
}
