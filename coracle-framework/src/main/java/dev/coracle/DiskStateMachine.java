package dev.coracle;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that keeps its state in files, so that it may be larger than the heap. Its snapshots are checkpoints: sets of
 * hard-linked files, which cost only what has changed.
 *
 * <p>The working directory is thrown away at every start and filled from the last checkpoint, and the later commands are
 * applied again. So the machine syncs nothing, stores no log index, and needs no write-ahead log of its own.
 *
 * <p>The applier calls all methods. Commands and queries come only between {@link #open} and {@link #close}. A member that
 * receives a snapshot closes the machine and opens it again, so a query's result must not refer to the engine, as an iterator
 * does. The member needs a data directory and the native dialect.
 *
 * <p>If the disk fails in {@code apply}, throw an {@link java.io.UncheckedIOException}. The member stops, and does not blame the
 * command.
 *
 * <p>To move an application from the heap by a rolling upgrade, keep its {@link #snapshot} and {@link #restore}. They are used
 * until all members have a machine of this kind.
 *
 * @param <C> the commands
 * @param <R> the results; {@link Void} if there are none
 */
public interface DiskStateMachine<C, R extends @Nullable Object> extends StateMachine<C, R> {
    /**
     * Opens the state in a directory, which is empty or holds the files of a checkpoint. Whatever the machine keeps on the
     * heap must be loaded or reset here. An exception stops the member, and {@link #close} is not called.
     */
    void open(Path directory) throws Exception;

    /**
     * Creates the directory {@code target} with files from which {@link #open} gets all that was applied. Files that never
     * change should be hard links; others must be copies. No command is applied meanwhile. The member syncs the files.
     * Names must be printable ASCII without colons and backslashes, and not {@code .coracle-copies}. Empty directories are
     * not kept.
     *
     * <p>Whatever this throws, even an {@link Error}, fails only this snapshot.
     */
    void checkpoint(Path target) throws Exception;

    /**
     * Tells whether the engine never writes to a file again once it is in a checkpoint; it may delete it. A file for which this
     * holds, and which {@link #checkpoint} has linked, is shared by the checkpoint and the working directory. All others are
     * copied. A write to a shared file destroys the checkpoint, and the member stops when it notices that. A start does not
     * read shared files, so the engine must verify what it reads from them.
     *
     * @param file the path below the checkpoint's directory, with {@code /} as the separator
     */
    default boolean neverChanges(String file) {
        return false;
    }

    /** Releases the files and ends the engine's threads. Nothing has to be saved. All pinned states are closed before. */
    void close() throws Exception;

    /**
     * Pins what {@link Raft#verify} compares, since equal states have unequal files. Members with equal states must write the
     * same bytes: the content in a fixed order, or a checksum that {@code apply} keeps up to date. By default there is none,
     * and {@link #snapshot} is compared if it is implemented.
     */
    default Optional<PinnedState> digest() {
        return Optional.empty();
    }

    /** Only for an application that moves from the heap: pins the state, to be written in the old format. */
    @Override
    default PinnedState snapshot() {
        throw new NotImplementedException("snapshot");
    }

    /** Only for an application that moves from the heap: reads an old snapshot into the open, empty machine. */
    @Override
    default void restore(InputStream in) throws IOException {
        throw new NotImplementedException("restore");
    }

    /** Thrown by the defaults of {@link #snapshot} and {@link #restore}. A wrapper of a machine lets it pass. */
    final class NotImplementedException extends UnsupportedOperationException {
        private static final long serialVersionUID = 1L;

        private NotImplementedException(String method) {
            super("the DiskStateMachine does not implement " + method
                    + ", which the snapshots of a machine on the heap need");
        }
    }
}
