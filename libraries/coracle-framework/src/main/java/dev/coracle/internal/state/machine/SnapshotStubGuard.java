package dev.coracle.internal.state.machine;

import dev.coracle.StateMachine.PinnedState;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.application.SmallSnapshots;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a state machine whose snapshots cannot hold its state from losing its log. Such a <em>stub</em> cannot restore
 * its own snapshot, has fields and does not read it, or writes only empty snapshots although its fields change. An empty
 * snapshot alone proves nothing, because the state may be empty.
 *
 * <p>The guard watches every restore. A member without a snapshot makes a trial restore before its first entry, because
 * a stub's snapshot would destroy any later state. Methods are called on the state machine's thread unless stated
 * otherwise.
 */
public final class SnapshotStubGuard {
    /** Stops a member whose state machine is a stub. */
    public static final class StubException extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        StubException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /** A larger snapshot is not taken for a stub's. */
    private static final int MAX_BYTES = 1 << 20;

    private static final String IGNORES = "restore does not read its snapshot";

    private final StateMachineSnapshotter snapshots;

    /** The application's state machine, or null if the guard is off. */
    private @Nullable Object machine;

    private @Nullable Runnable onUnsaved;
    private boolean needsTrial;

    /** Whether the trial must yield the copy of the initial state that resets a state outside the heap. */
    private boolean expectsCopy;

    private volatile boolean lacksCopy;

    /** The description of the stub, or null if the state machine is not known to be one. */
    private volatile @Nullable String fault;

    /** Whether no snapshot is known to have had any bytes. */
    private volatile boolean onlyEmpty;

    /** The fields before the first command since the start or a restore, or null. Only set while {@link #onlyEmpty}. */
    private @Nullable List<Object> earlierFields;

    /** Whether the state is that of a clean stop, which an empty snapshot may not hold. */
    private boolean resumedUnchecked;

    /** The reason why an empty snapshot has failed, or null. */
    private volatile @Nullable String emptyFault;

    SnapshotStubGuard(StateMachineSnapshotter snapshots) {
        this.snapshots = snapshots;
    }

    /**
     * Turns the guard on. Called before the state machine's thread starts.
     *
     * @param unsaved runs if the initial state is refused or not saved, or null if the member is not founding its group.
     *     A stub may then run
     */
    public void watch(Object watched, @Nullable Runnable unsaved) {
        machine = watched;
        onlyEmpty = true;
        onUnsaved = unsaved;
        needsTrial = true;
    }

    /** Notes that the trial's snapshot is stored as the initial state. Called before the state machine's thread starts. */
    public void expectCopy() {
        expectsCopy = true;
    }

    /** Notes that the initial state is too large to copy, or that its copy could not be stored. */
    public void onMissingCopy() {
        lacksCopy = expectsCopy;
        if (expectsCopy && onUnsaved != null) {
            onUnsaved.run();
        }
    }

    /** Returns whether the trial has yielded no copy, so that only a snapshot can reset the state. Thread-safe. */
    public boolean lacksCopy() {
        return lacksCopy;
    }

    /** Returns why this member takes no snapshots, or an empty list if it does. Thread-safe. */
    public List<String> warnings() {
        String text = fault == null ? emptyFault : fault;
        return text == null
                ? List.of()
                : List.of(
                        text
                                + ". Until then, snapshots fail and the log grows. A corrected restore must also accept the existing snapshot, which may be empty");
    }

    /** Makes the trial immediately if its result can refuse the start. */
    void onEmptyStart(CompatibilityVersion required) {
        if (onUnsaved != null) {
            runTrial(required);
        }
    }

    void beforeEntry(long index, CompatibilityVersion required) {
        if (index == 1) {
            runTrial(required);
        }
    }

    void beforeCommand() {
        if (onlyEmpty && earlierFields == null) {
            earlierFields = StateMachineFields.summarize(Objects.requireNonNull(machine));
        }
    }

    /** Returns whether a clean stop may keep the state. If not, the next start restores it, and the guard watches that. */
    boolean mayKeep() {
        return fault == null && (!onlyEmpty || resumedUnchecked || earlierFields != null);
    }

    /** Returns the snapshot size that a clean stop records. It is 0 if the state machine may be a stub. */
    long keptBytes(long snapshotBytes) {
        return onlyEmpty ? 0 : Math.max(1, snapshotBytes);
    }

    /** Continues from a clean stop. The files of a stub may be the only copy of its state, so they are not restored. */
    void onResume(long keptBytes) {
        onlyEmpty &= keptBytes == 0;
        resumedUnchecked = true;
    }

    /** Restores a snapshot of the unchanged state, unless that was done before. */
    private void runTrial(CompatibilityVersion required) {
        if (!needsTrial) {
            return;
        }
        needsTrial = false;
        byte[] state;
        try {
            state = smallSnapshot(required);
        } catch (UnsupportedOperationException e) {
            if (onUnsaved != null) {
                throw refuse(describe("snapshot is not implemented"), e);
            }
            return;
        } catch (Exception | Error e) {
            // An existing directory must keep running. Its real snapshots report the failure, and keep the log.
            lacksCopy = expectsCopy && onUnsaved != null;
            if (lacksCopy && e instanceof Exception) {
                throw refuse(
                        "state machine: " + name() + ".snapshot has failed on the initial state ("
                                + ApplicationCodeInvoker.describe(e)
                                + "), so a restart could apply commands twice. Make it work before the first command too",
                        e);
            }
            return;
        }
        if (state == null) {
            onMissingCopy();
            return;
        }
        try {
            fault = isIgnored(0, new ByteArrayInputStream(state)) ? describe(IGNORES) : null;
        } catch (UnsupportedOperationException e) {
            fault = describe("restore is not supported");
        } catch (IOException | RuntimeException e) {
            throw refuse(
                    describe("restore has failed on its own snapshot (" + ApplicationCodeInvoker.describe(e) + ")"), e);
        } finally {
            Thread.interrupted();
        }
        String text = fault;
        if (text != null && onUnsaved != null) {
            throw refuse(text, null);
        }
    }

    private StubException refuse(String text, @Nullable Throwable cause) {
        if (onUnsaved != null) {
            onUnsaved.run();
        }
        return new StubException(text, cause);
    }

    /** Restores a snapshot. A stub may ignore it only if it is empty, or holds the state that the stub already has. */
    void restore(long index, boolean checkpoint, InputStream data, CompatibilityVersion required) throws IOException {
        needsTrial = false;
        earlierFields = null;
        resumedUnchecked = false;
        if (machine == null || checkpoint) {
            snapshots.restore(index, checkpoint, data);
        } else if (isIgnored(index, data)) {
            String text = describe(IGNORES);
            fault = text;
            byte[] ignored = data.readNBytes(MAX_BYTES + 1);
            if (ignored.length > 0 && !isCurrentState(ignored, required)) {
                throw new IOException(text);
            }
        }
    }

    /** Captures the state for a snapshot, which fails if the state machine is a stub. */
    PinnedState pin(long index, CompatibilityVersion required) {
        String text = fault;
        if (text != null) {
            return out -> {
                throw new StateMachineSnapshotter.UnavailableException(text);
            };
        }
        if (!onlyEmpty) {
            return snapshots.pin(index, required);
        }
        boolean needsBytes = resumedUnchecked
                || (earlierFields != null
                        && !earlierFields.equals(StateMachineFields.summarize(Objects.requireNonNull(machine))));
        return new WatchedSnapshot(snapshots.pin(index, required), needsBytes);
    }

    /** Restores a stream, and returns whether a state machine with fields has not looked at it. */
    private boolean isIgnored(long index, InputStream data) throws IOException {
        WatchedStream watched = new WatchedStream(data);
        snapshots.restore(index, false, watched);
        if (watched.hadBytes) {
            onlyEmpty = false;
        }
        return !watched.used
                && StateMachineFields.existIn(Objects.requireNonNull(machine).getClass());
    }

    private boolean isCurrentState(byte[] snapshot, CompatibilityVersion required) {
        try {
            return Arrays.equals(snapshot, smallSnapshot(required));
        } catch (Exception | Error e) {
            return false;
        }
    }

    /** Returns a snapshot of the current state, or null if it is large. */
    private byte @Nullable [] smallSnapshot(CompatibilityVersion required) throws IOException {
        try (PinnedState pinned = snapshots.pin(0, required)) {
            return SmallSnapshots.write(pinned, MAX_BYTES);
        } finally {
            Thread.interrupted();
        }
    }

    private String name() {
        return Objects.requireNonNull(machine).getClass().getName();
    }

    private String describe(String problem) {
        return "state machine: " + name() + "." + problem
                + ", so a restart would lose the state. Implement snapshot and restore. If the class has no state, let"
                + " restore call in.readAllBytes(), and declare the fields that change as transient";
    }

    /** Notes whether a snapshot has bytes, and fails it if it needs some. */
    private final class WatchedSnapshot implements PinnedState {
        private final PinnedState state;
        private final boolean needsBytes;

        WatchedSnapshot(PinnedState state, boolean needsBytes) {
            this.state = state;
            this.needsBytes = needsBytes;
        }

        @Override
        public void writeTo(OutputStream target) throws IOException {
            state.writeTo(new FilterOutputStream(target) {
                @Override
                public void write(int value) throws IOException {
                    onlyEmpty = false;
                    out.write(value);
                }

                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                    if (length > 0) {
                        onlyEmpty = false;
                    }
                    out.write(bytes, offset, length);
                }
            });
            String text = needsBytes && onlyEmpty
                    ? describe("snapshot writes nothing after commands have changed the state machine")
                            + ". If the state is empty, write at least one byte"
                    : null;
            emptyFault = text;
            if (text != null) {
                throw new StateMachineSnapshotter.UnavailableException(text);
            }
        }

        @Override
        public void close() {
            state.close();
        }
    }

    /** Notes any use of a stream, and keeps it open. */
    private static final class WatchedStream extends FilterInputStream {
        private boolean used;
        private boolean hadBytes;

        WatchedStream(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            used = true;
            int value = in.read();
            hadBytes |= value >= 0;
            return value;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            used = true;
            int count = in.read(bytes, offset, length);
            hadBytes |= count > 0;
            return count;
        }

        @Override
        public long skip(long count) throws IOException {
            used = true;
            return in.skip(count);
        }

        @Override
        public int available() throws IOException {
            used = true;
            return in.available();
        }

        @Override
        public void close() {}
    }
}
