package dev.coracle;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DiskStateMachine} whose files are updated in place, such as an SQLite, H2 or LMDB database. Its snapshots are
 * streams instead of checkpoints. Other members, hosts and backups treat it as a plain {@link StateMachine}, so a
 * cluster can roll between the two if they share a snapshot format.
 *
 * <p>A member that was closed without a failure keeps the files, and its next start only calls {@link #open}. After a
 * crash, or if the files have changed, the member empties the directory, calls {@code open} and {@link #restore}, and
 * replays the later commands. The state machine therefore does not need to sync files or store a log index.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results, or {@link Void} if there are none
 */
public interface InPlaceStateMachine<C, R extends @Nullable Object> extends DiskStateMachine<C, R> {
    /**
     * Opens the state in the given directory. It is either empty, or holds the files that {@link #close} has left,
     * possibly in another version of the application. Any in-memory state must be loaded or reset here. If this method
     * throws, the member stops, {@code close} is not called, and the next start restores a snapshot.
     */
    @Override
    void open(Path directory) throws Exception;

    /**
     * Ends any unfinished reads, <b>writes the whole state to the files</b>, and closes them. The member syncs them
     * afterward. Every {@link PinnedState} has been closed before this method is called. If it throws, or takes more
     * than five seconds, the next start restores a snapshot.
     */
    @Override
    void close() throws Exception;

    /** Captures a view of the state, such as a read transaction, as {@link StateMachine#snapshot} describes. */
    @Override
    PinnedState snapshot();

    /**
     * Loads a snapshot into this state machine, which has just been opened in an empty directory. The snapshot replaces
     * any initial state that {@link #open} has created.
     */
    @Override
    void restore(InputStream in) throws IOException;

    /**
     * Captures a canonical form of the state, which {@link Raft#verify} compares instead of the snapshots. Implement
     * this method if equal states can have different snapshots, as copies of a database file do. A member with a plain
     * {@code StateMachine} always offers its snapshot, which then differs.
     */
    @Override
    default Optional<PinnedState> digest() {
        return Optional.empty();
    }

    /** Throws an {@link UnsupportedOperationException}. Members never call this method. */
    @Override
    default void checkpoint(Path target) {
        throw new UnsupportedOperationException("an InPlaceStateMachine has no checkpoints");
    }
}
