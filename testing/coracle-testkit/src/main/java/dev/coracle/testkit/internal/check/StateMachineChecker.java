package dev.coracle.testkit.internal.check;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Checks state machine safety (§5.4.3 of the Raft paper) as an application sees it. For every n, all members must apply
 * the same n-th command and get the same result. Their snapshots after that command must have the same bytes.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 */
public final class StateMachineChecker<C, R extends @Nullable Object> {
    private static final int MAX_TEXT_CHARS = 300;
    private static final String NOT_DETERMINISTIC = "the state machine does not depend on its commands alone";
    private static final String SNAPSHOT_ADVICE =
            "writeTo must write the whole state and flush its own buffers, and restore must read all of it";

    /**
     * Identifies a member and the snapshot that it restored last. Violation messages use this to explain why the states
     * of two members differ.
     *
     * @param restoredAfter the number of commands that the snapshot includes; -1 if the member restored no snapshot
     */
    private record Source(String member, long restoredAfter) {}

    /**
     * Records a command and its result, for comparison with other members. To save memory in long runs, {@code command}
     * and {@code result} are only hashes, and {@code resultText} is shortened.
     */
    private record Applied(long command, long result, String resultText, Source by) {}

    private record SnapshotRecord(long state, Source by) {}

    private final Codec<C> commands;
    private final Codec<R> results;

    /** Every command that any member has applied, in log order. {@link #forget} sets the elements to null. */
    private final List<@Nullable Applied> applied = new ArrayList<>();

    private final Map<Long, SnapshotRecord> snapshots = new HashMap<>();
    private @Nullable Violation violation;
    private long restored;
    private boolean diagnosing;
    private String incompleteStateAdvice = SNAPSHOT_ADVICE;
    private BiConsumer<C, StateMachine<C, R>> afterApply = (command, machine) -> {};

    public StateMachineChecker(Codec<C> commands, Codec<R> results) {
        this.commands = commands;
        this.results = results;
    }

    /**
     * Wraps the state machine of a member that is starting, so that this checker sees its results and snapshots.
     *
     * @param own the application's state machine
     * @param machine the state machine to which the wrapper forwards calls: {@code own}, or an adapter around
     *     {@code own}
     */
    public CheckedMachine watch(String member, StateMachine<C, R> own, StateMachine<C, R> machine) {
        return new CheckedMachine(member, own, machine);
    }

    /**
     * Makes violation messages give advice for on-disk state machines, which save checkpoints. By default, the advice
     * is for in-memory state machines, which save snapshots.
     */
    public void explainCheckpoints() {
        incompleteStateAdvice = "checkpoint must save all that was applied, also what is still in memory,"
                + " and open must load or reset all that the machine keeps on the heap";
    }

    /**
     * Sets a callback that runs once for each command, right after whichever member is fastest has applied the command.
     * The callback receives the command and that member's state machine.
     */
    public void setAfterApply(BiConsumer<C, StateMachine<C, R>> observer) {
        afterApply = observer;
    }

    /**
     * Forgets the commands and snapshots that this checker has recorded. Call this method before the cluster restarts
     * from an older state, while no member is running.
     */
    public void forget() {
        Collections.fill(applied, null);
        snapshots.clear();
    }

    /**
     * Turns on two stricter checks of snapshots. First, a snapshot must not change between being taken and being
     * written. To check that, the state is serialized an extra time whenever a snapshot is taken. Second, the state
     * machine's {@code restore} method must not throw.
     *
     * <p>These checks are off by default, because a hand-written test may count the state machine's snapshots or make
     * {@code restore} fail on purpose.
     */
    public void diagnoseSnapshots() {
        diagnosing = true;
    }

    /** Returns the first violation that was found, or null if the members have agreed so far. */
    @Nullable
    public Violation violation() {
        return violation;
    }

    /** Returns the number of commands that the most advanced member has applied. */
    public long applied() {
        return applied.size();
    }

    /** Returns the total number of snapshots that the members have restored. */
    public long restored() {
        return restored;
    }

    /** Returns a 64-bit hash of the bytes, made of two different 32-bit checksums. */
    private static long fingerprint(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return checksum.getValue() << 32 | (Arrays.hashCode(bytes) & 0xffff_ffffL);
    }

    /**
     * Formats a command or result for a violation message, and shortens long texts. If the simulation has wrapped the
     * value to give it a request number, that number is left out.
     */
    private static String text(@Nullable Object value) {
        if (value instanceof RequestIdEnvelope<?> numbered) {
            return text(numbered.value());
        }
        String text = value instanceof byte[] bytes
                ? HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, MAX_TEXT_CHARS))
                : String.valueOf(value);
        return text.length() <= MAX_TEXT_CHARS ? text : text.substring(0, MAX_TEXT_CHARS) + "...";
    }

    private void onApplied(long count, C command, Applied now) {
        String member = now.by.member;
        if (count > applied.size() + 1) {
            fail(
                    Invariant.STATE_MACHINE_SAFETY,
                    member + " applied command " + count + ", and nobody applied command " + (applied.size() + 1));
        } else if (count == applied.size() + 1) {
            applied.add(now);
        } else {
            Applied first = applied.get((int) count - 1);
            if (first == null) {
                applied.set((int) count - 1, now);
            } else if (first.command != now.command) {
                fail(
                        Invariant.STATE_MACHINE_SAFETY,
                        "command " + count + " is another one on " + member + " than on " + first.by.member + ": "
                                + text(command));
            } else if (first.result != now.result) {
                fail(
                        Invariant.STATE_MACHINE_SAFETY,
                        "command " + count + " has another result on " + member + " than on " + first.by.member
                                + ": " + blame(first.by, now.by)
                                + "\n  command: " + text(command)
                                + "\n  " + first.by.member + ": " + first.resultText
                                + "\n  " + member + ": " + now.resultText);
            }
        }
    }

    private void onSnapshot(long count, long state, Source by) {
        SnapshotRecord first = snapshots.putIfAbsent(count, new SnapshotRecord(state, by));
        if (first != null && first.state != state) {
            fail(
                    Invariant.SNAPSHOTS_ALIKE,
                    "after command " + count + " the state is written otherwise on " + by.member + " than on "
                            + first.by.member + ": "
                            + (count == 0
                                    ? "new state machines must have equal states, and write them alike"
                                    : blame(first.by, by) + ", or writes equal states differently"));
        }
    }

    /**
     * Returns the likely reason why two members have different states. If both began from the same snapshot, or both
     * from the empty state, the state machine's {@code apply} must be nondeterministic. If they began from different
     * points, the newer snapshot probably omitted part of the state.
     */
    private String blame(Source one, Source other) {
        if (one.restoredAfter == other.restoredAfter) {
            return NOT_DETERMINISTIC;
        }
        Source later = one.restoredAfter > other.restoredAfter ? one : other;
        return later.member + " restored the snapshot after command " + later.restoredAfter
                + ", which is probably incomplete: " + incompleteStateAdvice + ". Otherwise " + NOT_DETERMINISTIC;
    }

    private void fail(Invariant invariant, String text) {
        fail(invariant, text, null);
    }

    private void fail(Invariant invariant, String text, @Nullable Throwable cause) {
        if (violation == null) {
            violation = new Violation(invariant, text, cause);
        }
    }

    /**
     * Wraps a member's state machine, and reports that machine's results and snapshots to the checker. The wrapper
     * counts the applied commands, and appends the count to each snapshot.
     */
    public final class CheckedMachine implements StateMachine<C, R> {
        private final StateMachine<C, R> own;
        private final StateMachine<C, R> machine;
        private Source source;
        private long count;
        private @Nullable Pin openPin;

        private Runnable beforePin = () -> {};
        private Runnable beforeApply = () -> {};

        private CheckedMachine(String member, StateMachine<C, R> own, StateMachine<C, R> machine) {
            this.own = own;
            this.source = new Source(member, -1);
            this.machine = machine;
        }

        /**
         * Sets code that runs at the start of each call of {@link #snapshot}. The code may throw or hang, to simulate a
         * bug.
         */
        public void setBeforePin(Runnable code) {
            beforePin = code;
        }

        /** Sets code that runs before each command, and may let simulated time pass. */
        public void setBeforeApply(Runnable code) {
            beforeApply = code;
        }

        /** Returns the application's own state machine, without any wrapper. */
        public StateMachine<C, R> machine() {
            return own;
        }

        @Override
        public R apply(C command) {
            return note(command, () -> machine.apply(command));
        }

        @Override
        public R apply(C command, EntryInfo entry) {
            return note(command, () -> machine.apply(command, entry));
        }

        private R note(C command, Supplier<R> application) {
            beforeApply.run();
            long before = fingerprint(commands.encode(command));
            try {
                R result = application.get();
                // Do not pass a null result to the codec. A state machine may return null even if its codec cannot
                // encode null.
                noteResult(command, before, result == null ? -1 : fingerprint(results.encode(result)), result);
                return result;
            } catch (CommandRefusedException e) {
                String refusal = "refused: " + e.getMessage();
                noteResult(command, before, fingerprint(refusal.getBytes(StandardCharsets.UTF_8)), refusal);
                throw e;
            }
        }

        private void noteResult(C command, long commandPrint, long resultPrint, @Nullable Object result) {
            boolean first = count >= applied.size() || applied.get((int) count) == null;
            count++;
            onApplied(count, command, new Applied(commandPrint, resultPrint, text(result), source));
            if (first) {
                afterApply.accept(command, own);
            }
        }

        @Override
        public PinnedState snapshot() {
            beforePin.run();
            if (openPin != null) {
                fail(Invariant.SNAPSHOTS_ALIKE, source.member + " pinned a state before it closed the previous one");
            }
            Pin pin = new Pin();
            openPin = pin;
            return pin;
        }

        @Override
        public void restore(InputStream in) throws IOException {
            boolean hadState = count > 0;
            byte[] bytes = in.readAllBytes();
            int stateBytes = Math.max(0, bytes.length - Long.BYTES);
            count = new DataInputStream(new ByteArrayInputStream(bytes, stateBytes, Long.BYTES)).readLong();
            source = new Source(source.member, count);
            restored++;
            restoreMachine(Arrays.copyOf(bytes, stateBytes));
            long state = currentState();
            SnapshotRecord written = snapshots.putIfAbsent(count, new SnapshotRecord(state, source));
            if (written != null && written.state != state) {
                fail(
                        Invariant.SNAPSHOTS_ALIKE,
                        source.member + " restored the snapshot after command " + count
                                + ", and then wrote a different one: "
                                + (hadState ? "restore must discard the older state that the member had; " : "")
                                + incompleteStateAdvice + "; equal states must be written alike");
            }
        }

        /**
         * Restores the state machine from a snapshot's bytes. The bytes are already in memory, so any exception comes
         * from the state machine and not from the disk.
         */
        private void restoreMachine(byte[] state) throws IOException {
            try {
                machine.restore(new ByteArrayInputStream(state));
            } catch (IOException | RuntimeException e) {
                if (diagnosing) {
                    fail(
                            Invariant.SNAPSHOTS_ALIKE,
                            source.member + " cannot restore the snapshot after command " + count + " (" + e + "): "
                                    + incompleteStateAdvice,
                            e);
                }
                throw e;
            }
        }

        /**
         * Checks that this member's current state, when serialized, equals any snapshot that a member has written after
         * the same number of commands.
         */
        public void compareState() {
            onSnapshot(count, currentState(), source);
        }

        /**
         * Returns this member's current state as bytes that {@link #restore} can read. Also checks the state against
         * the members' snapshots, as {@link #compareState} does.
         */
        public byte[] save() {
            byte[] state = currentBytes();
            onSnapshot(count, fingerprint(state), source);
            return withCount(state);
        }

        /** Returns the state like {@link #save}, without checking it, because a command may just have failed. */
        public byte[] saveUnchecked() {
            return withCount(currentBytes());
        }

        private byte[] withCount(byte[] state) {
            return ByteBuffer.allocate(Long.BYTES + state.length)
                    .put(state)
                    .putLong(count)
                    .array();
        }

        private long currentState() {
            return fingerprint(currentBytes());
        }

        private byte[] currentBytes() {
            try {
                if (diagnosing && openPin != null) {
                    // The member still has an earlier snapshot open. Copy that snapshot into memory and close it before
                    // taking another, because a state machine need not support two open snapshots.
                    openPin.writeEarly();
                }
                try (PinnedState pinned = machine.snapshot()) {
                    return bytes(pinned);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private static byte[] bytes(StateMachine.PinnedState pinned) throws IOException {
            ByteArrayOutputStream state = new ByteArrayOutputStream();
            pinned.writeTo(state);
            return state.toByteArray();
        }

        private final class Pin implements PinnedState {
            private final long pinnedCount = count;
            private final Source pinnedSource = source;
            private final long pinnedState = diagnosing ? currentState() : 0;
            private PinnedState pinned = machine.snapshot();

            /**
             * Copies this snapshot into memory, and closes the state machine's own snapshot object. The state machine
             * is then free to take another snapshot.
             */
            void writeEarly() throws IOException {
                byte[] state = bytes(pinned);
                close();
                pinned = out -> out.write(state);
            }

            @Override
            public void writeTo(OutputStream out) throws IOException {
                byte[] state = bytes(pinned);
                long written = fingerprint(state);
                if (diagnosing && written != pinnedState && count != pinnedCount) {
                    fail(
                            Invariant.SNAPSHOTS_ALIKE,
                            "the snapshot after command " + pinnedCount + " on " + source.member
                                    + " is not pinned: it had changed when it was written after command " + count
                                    + ". snapshot() must copy whatever later commands modify");
                }
                onSnapshot(pinnedCount, written, pinnedSource);
                // Write the state first, and the number of applied commands after it. The code that restores a backup
                // of the key-value store may expect a snapshot to begin with the store's state.
                out.write(state);
                new DataOutputStream(out).writeLong(pinnedCount);
            }

            @Override
            public void close() {
                if (equals(openPin)) {
                    openPin = null;
                }
                pinned.close();
            }
        }
    }
}
