package dev.coracle;

import dev.coracle.internal.state.checkpoint.ImportSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that keeps its state in files, so that the state can be larger than the heap. Its snapshots are
 * checkpoints: sets of hard-linked files, whose cost depends only on what has changed. The member needs a data
 * directory and Coracle's native protocol (dialect). For an engine that updates its files in place, implement
 * {@link InPlaceStateMachine}, whose snapshots and restarts differ from those described here.
 *
 * <p>At every start, the member discards the working directory, restores it from the latest checkpoint, and replays the
 * later commands. The state machine therefore does not need to sync files, store a log index, or keep its own
 * write-ahead log.
 *
 * <p>All methods are called on the thread that applies commands. Commands and queries arrive only between {@link #open}
 * and {@link #close}. A member that receives a snapshot closes and reopens the state machine, so a query's result must
 * not refer to the storage engine, as an iterator would.
 *
 * <p>If disk I/O fails in {@code apply}, throw an {@link UncheckedIOException}. The member then stops without
 * attributing the failure to the command. If disk I/O fails in a client's query, throw a {@link StorageFailedException}.
 * The member then stops, and the client retries on the next leader. Any other exception fails only the query.
 *
 * <p>To migrate an in-memory state machine with a rolling upgrade, keep its {@link #snapshot} and {@link #restore}
 * methods. They are used until all members run a disk state machine.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results, or {@link Void} if there are none
 */
public interface DiskStateMachine<C, R extends @Nullable Object> extends StateMachine<C, R> {
    /**
     * Opens the state in the given directory, which is either empty or contains the files of a checkpoint. Any
     * in-memory state must be loaded or reset here. If this method throws, the member stops and {@link #close} is not
     * called.
     *
     * <p>In an empty directory, this method may create an initial state, which must be the same on all initial members.
     * It must not change the state of a checkpoint.
     */
    void open(Path directory) throws Exception;

    /**
     * Copies existing data into an empty directory, which {@link RaftBuilder#importState} then passes to {@link #open}.
     * The default copies all files of the directory {@code source}. Override this method to accept a single file, to
     * convert the data, or to refuse files that {@code open} would ignore. It must neither change the source nor link to
     * its files.
     */
    default void copyForImport(Path source, Path directory) throws Exception {
        ImportSource.copy(source, directory);
    }

    /**
     * Runs a member's call of {@code apply}, and returns its result. A base class overrides this method to stop the
     * member after a disk failure that a subclass's {@code apply} has caught. A wrapper must forward it.
     */
    default R guardApply(Supplier<R> apply) {
        return apply.get();
    }

    /**
     * Creates the directory {@code target} and writes a checkpoint to it, from which {@link #open} can restore the
     * current state. Immutable files should be hard-linked, and all other files must be copied. No command is applied
     * during this call, and the member syncs the files afterward.
     *
     * <p>File names must be printable ASCII without colons or backslashes, and must not be {@code .coracle-copies}.
     * Empty directories are not preserved, and a checkpoint needs at least one file if the working directory has data.
     * Anything that this method throws, even an {@link Error}, fails only this snapshot.
     */
    void checkpoint(Path target) throws Exception;

    /**
     * Returns true if the given file is immutable: once the file is part of a checkpoint, the storage engine may delete
     * it but never modifies it. The default returns false.
     *
     * <p>An immutable file that {@link #checkpoint} has hard-linked stays shared between the checkpoint and the working
     * directory. All other files are copied.
     *
     * <p>Writing to a shared file corrupts the checkpoint, and the member stops when it detects the corruption. The
     * member does not check shared files for corruption at startup, so the storage engine must check the data that it
     * reads from them.
     *
     * @param file the file's path relative to the checkpoint directory, with {@code /} as the separator
     */
    default boolean neverChanges(String file) {
        return false;
    }

    /**
     * Closes the files and stops the storage engine's threads. The state does not have to be saved. Every
     * {@link PinnedState} has been closed before this method is called.
     */
    void close() throws Exception;

    /**
     * Captures a canonical form of the state, which {@link Raft#verify} compares across members. Checkpoint files
     * cannot be compared, because equal states can have different files.
     *
     * <p>Members with equal states must write identical bytes, such as all data in a fixed order, or a checksum that
     * {@code apply} maintains. The default returns an empty optional. Verification then compares the output of
     * {@link #snapshot}, if that method is implemented.
     */
    default Optional<PinnedState> digest() {
        return Optional.empty();
    }

    /**
     * Captures the state as a stream-based snapshot rather than as a checkpoint. Implement this method only when
     * migrating from an in-memory state machine, and use that state machine's snapshot format. The default throws
     * {@link NotImplementedException}.
     */
    @Override
    default PinnedState snapshot() {
        throw new NotImplementedException("snapshot");
    }

    /**
     * Loads a stream-based snapshot into this state machine, which is open and empty. Implement this method only when
     * migrating from an in-memory state machine, in order to read that state machine's snapshots. The default throws
     * {@link NotImplementedException}.
     */
    @Override
    default void restore(InputStream in) throws IOException {
        throw new NotImplementedException("restore");
    }

    /**
     * Signals that the state machine cannot read or write its own files, which stops the member.
     *
     * <p>Never throw this exception for a failure that is caused by the command or query itself. The client retries the
     * query on the next leader, so such a query would stop one member after another.
     */
    final class StorageFailedException extends UncheckedIOException {
        private static final long serialVersionUID = 1L;

        /** Creates an exception whose message tells the operator what failed and what to do. */
        public StorageFailedException(String message, IOException cause) {
            super(message, cause);
        }
    }

    /**
     * Thrown by the default implementations of {@link #snapshot} and {@link #restore}. A class that delegates to
     * another {@code DiskStateMachine} must not catch this exception.
     */
    final class NotImplementedException extends UnsupportedOperationException {
        private static final long serialVersionUID = 1L;

        private NotImplementedException(String method) {
            super("the DiskStateMachine does not implement " + method
                    + ", which the snapshots of a machine on the heap need");
        }
    }
}
