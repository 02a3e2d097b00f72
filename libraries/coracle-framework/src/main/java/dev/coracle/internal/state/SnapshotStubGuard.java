package dev.coracle.internal.state;

import dev.coracle.StateMachine.PinnedState;
import dev.coracle.internal.application.ApplicationCodeInvoker;
import dev.coracle.internal.application.SmallSnapshots;
import dev.coracle.internal.settings.CompatibilityVersion;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a state machine whose snapshots cannot hold its state from losing its log. Such a <em>stub</em> cannot restore
 * its own snapshot, or has fields and does not read it. An empty snapshot proves nothing, because the state may be empty.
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

    /** The application's class, or null if the guard is off. */
    private @Nullable Class<?> type;

    private @Nullable Runnable onRefusal;
    private boolean needsTrial;

    /** The description of the stub, or null if the state machine is not known to be one. */
    private volatile @Nullable String fault;

    SnapshotStubGuard(StateMachineSnapshotter snapshots) {
        this.snapshots = snapshots;
    }

    /**
     * Turns the guard on. Called before the state machine's thread starts.
     *
     * @param refusal runs before a stub is refused, or null if the member is not founding its group. A stub may then run
     */
    public void watch(Class<?> machineType, @Nullable Runnable refusal) {
        type = machineType;
        onRefusal = refusal;
        needsTrial = true;
    }

    /** Returns why this member takes no snapshots, or an empty list if it does. Thread-safe. */
    public List<String> warnings() {
        String text = fault;
        return text == null
                ? List.of()
                : List.of(
                        text
                                + ". Until then, snapshots fail and the log grows. A corrected restore must also accept the existing snapshot, which may be empty");
    }

    /** Makes the trial immediately if its result can refuse the start. */
    void onEmptyStart(CompatibilityVersion required) {
        if (onRefusal != null) {
            runTrial(required);
        }
    }

    void beforeEntry(long index, CompatibilityVersion required) {
        if (index == 1) {
            runTrial(required);
        }
    }

    /** Restores a snapshot of the unchanged state, unless that was done before. */
    private void runTrial(CompatibilityVersion required) {
        byte[] state = needsTrial ? smallSnapshot(required) : null;
        needsTrial = false;
        if (state == null) {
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
        if (text != null && onRefusal != null) {
            throw refuse(text, null);
        }
    }

    private StubException refuse(String text, @Nullable Throwable cause) {
        if (onRefusal != null) {
            onRefusal.run();
        }
        return new StubException(text, cause);
    }

    /** Restores a snapshot. A stub may ignore it only if it is empty, or holds the state that the stub already has. */
    void restore(long index, boolean checkpoint, InputStream data, CompatibilityVersion required) throws IOException {
        needsTrial = false;
        if (type == null || checkpoint) {
            snapshots.restore(index, checkpoint, data);
        } else if (isIgnored(index, data)) {
            String text = describe(IGNORES);
            fault = text;
            byte[] ignored = data.readNBytes(MAX_BYTES + 1);
            if (ignored.length > 0 && !Arrays.equals(ignored, smallSnapshot(required))) {
                throw new IOException(text);
            }
        }
    }

    /** Captures the state for a snapshot, which fails if the state machine is a stub. */
    PinnedState pin(long index, CompatibilityVersion required) {
        String text = fault;
        if (text == null) {
            return snapshots.pin(index, required);
        }
        return out -> {
            throw new StateMachineSnapshotter.UnavailableException(text);
        };
    }

    /** Restores a stream, and returns whether a state machine with fields has not looked at it. */
    private boolean isIgnored(long index, InputStream data) throws IOException {
        WatchedStream watched = new WatchedStream(data);
        snapshots.restore(index, false, watched);
        return !watched.used
                && Stream.<Class<?>>iterate(type, each -> each != null, Class::getSuperclass)
                        .flatMap(each -> Arrays.stream(each.getDeclaredFields()))
                        .anyMatch(SnapshotStubGuard::mayHoldState);
    }

    private static boolean mayHoldState(Field field) {
        boolean isConstant = Modifier.isFinal(field.getModifiers())
                && (field.getType().isPrimitive() || field.getType() == String.class);
        return !isConstant && !(field.isSynthetic() && Modifier.isStatic(field.getModifiers()));
    }

    /** Returns a snapshot of the current state, or null if it is large or fails. */
    private byte @Nullable [] smallSnapshot(CompatibilityVersion required) {
        try (PinnedState pinned = snapshots.pin(0, required)) {
            return SmallSnapshots.write(pinned, MAX_BYTES);
        } catch (Exception | Error e) {
            // A failure also fails the member's real snapshots, which report it and keep the log.
            return null;
        } finally {
            Thread.interrupted();
        }
    }

    private String describe(String problem) {
        return "state machine: " + (type == null ? "" : type.getName()) + "." + problem
                + ", so a restart would lose the state. Implement snapshot and restore. If the class has no state, let"
                + " restore call in.readAllBytes()";
    }

    /** Notes any use of a stream, and keeps it open. */
    private static final class WatchedStream extends FilterInputStream {
        private boolean used;

        WatchedStream(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            used = true;
            return in.read();
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            used = true;
            return in.read(bytes, offset, length);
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
