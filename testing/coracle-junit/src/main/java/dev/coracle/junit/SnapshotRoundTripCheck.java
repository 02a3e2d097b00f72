package dev.coracle.junit;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.effects.ActiveStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link RaftClusterExtension#assertSnapshots}, which tests a state machine's snapshot code. The check
 * restores each snapshot and compares the resulting states. Comparing the snapshot bytes would not work: equal states
 * may be serialized differently, and two snapshots that omit the same data would still match.
 */
final class SnapshotRoundTripCheck<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    /** The error message for each kind of snapshot mistake. */
    private record Mistakes(String incomplete, String notPinned, String notReplacing) {}

    private interface Step {
        void run(TemporaryDiskStateMachines disks) throws Exception;
    }

    private static final Mistakes OF_SNAPSHOTS = new Mistakes(
            "is incomplete: writeTo must write the whole state and flush its own buffers, and restore must read all of it",
            "is not pinned: snapshot() must copy whatever later commands modify, since writeTo runs after them",
            "does not replace an existing state: restore must discard everything that the machine had");
    private static final Mistakes OF_CHECKPOINTS = new Mistakes(
            "is incomplete: checkpoint must save all that was applied, also what is still in memory, and open must load all of it",
            "is changed by later commands: checkpoint must copy, and not link, the files that the engine writes again",
            "does not replace an existing state: open must reset everything that the machine keeps on the heap");
    private static final String WRONGLY_LINKED =
            "is changed by the machine that opens it: neverChanges must be false for the files that the engine writes again";

    private final Supplier<? extends S> machines;
    private final Codec<C> codec;
    private final Function<? super S, ?> state;
    private final List<byte[]> commands;

    SnapshotRoundTripCheck(
            Supplier<? extends S> machines, Codec<C> codec, Function<? super S, ?> state, List<? extends C> commands) {
        this.machines = machines;
        this.codec = codec;
        this.state = Objects.requireNonNull(state, "state");
        this.commands = commands.stream().map(codec::encode).toList();
    }

    /**
     * Runs all snapshot checks in order. Each check relies on the earlier ones having passed, so that its failure can
     * be attributed to one specific mistake.
     */
    void run() {
        int all = commands.size();
        Mistakes mistakes;
        boolean inPlace;
        try (TemporaryDiskStateMachines disks = new TemporaryDiskStateMachines()) {
            S first = after(0, disks);
            inPlace = first instanceof InPlaceStateMachine;
            mistakes = first instanceof DiskStateMachine && !inPlace ? OF_CHECKPOINTS : OF_SNAPSHOTS;
            requireSameFrom(
                    0,
                    first,
                    disks,
                    "two machines differ without any snapshot: apply must be deterministic,"
                            + " and the compared state must implement equals");
            requireChange(disks);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new AssertionError("a machine cannot be opened: " + e, e);
        }
        counts().forEach(count -> check(count, count, 0, mistakes.incomplete));
        counts().forEach(count -> check(count, all, 0, mistakes.notPinned));
        counts().forEach(count -> check(count, count, Math.max(0, count - 1), mistakes.notReplacing));
        // Also restore each snapshot into a state machine that has applied all commands. This detects a restore that
        // keeps old data, even if no command in the script removes anything.
        counts().forEach(count -> check(count, count, all, mistakes.notReplacing));
        if (mistakes.equals(OF_CHECKPOINTS)) {
            counts().forEach(this::checkLinks);
        } else if (inPlace) {
            counts().forEach(this::checkRestart);
        }
    }

    private IntStream counts() {
        return IntStream.rangeClosed(0, commands.size());
    }

    private void requireChange(TemporaryDiskStateMachines disks) throws Exception {
        Object initial = state.apply(after(0, disks));
        S machine = after(0, disks);
        for (int position = 0; position < commands.size(); position++) {
            apply(machine, position);
            if (!Objects.deepEquals(initial, state.apply(machine))) {
                return;
            }
        }
        throw new IllegalArgumentException("commands: none of the " + commands.size() + " changes the state "
                + text(initial) + "; pass commands that do, and make sure that each machine has a state of its own");
    }

    /**
     * Checks that a snapshot restores the state that it captured. The snapshot is captured after {@code pinnedAfter}
     * commands, serialized after {@code writtenAfter} commands, and restored into a state machine that has applied
     * {@code restoredAfter} commands.
     */
    private void check(int pinnedAfter, int writtenAfter, int restoredAfter, String mistake) {
        String failure = "the snapshot after command " + pinnedAfter + " " + mistake;
        step(failure, disks -> {
            S source = after(pinnedAfter, disks);
            S target = after(restoredAfter, disks);
            Runnable goOn =
                    () -> IntStream.range(pinnedAfter, writtenAfter).forEach(position -> apply(source, position));
            if (source instanceof DiskStateMachine<?, ?> onDisk && !(source instanceof InPlaceStateMachine)) {
                Path checkpoint = disks.checkpoint(onDisk);
                goOn.run();
                // Take a second checkpoint to force the storage engine to flush. If that flush wrongly modifies files
                // of the first checkpoint, the comparison detects it.
                disks.checkpoint(onDisk);
                disks.install((DiskStateMachine<?, ?>) target, checkpoint);
            } else {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                try (StateMachine.PinnedState pinned = source.snapshot()) {
                    goOn.run();
                    pinned.writeTo(bytes);
                }
                disks.empty(target);
                target.restore(new ByteArrayInputStream(bytes.toByteArray()));
            }
            requireSameFrom(pinnedAfter, target, disks, failure);
        });
    }

    /**
     * Checks that running a state machine does not modify the checkpoint that it was opened from. To do so, it opens
     * the same checkpoint twice, as a member that restarts twice would.
     */
    private void checkLinks(int count) {
        String failure = "the snapshot after command " + count + " " + WRONGLY_LINKED;
        step(failure, disks -> {
            Path checkpoint = disks.checkpoint((DiskStateMachine<?, ?>) after(count, disks));
            for (int run = 0; run < 2; run++) {
                S machine = after(0, disks);
                disks.install((DiskStateMachine<?, ?>) machine, checkpoint);
                requireSameFrom(count, machine, disks, failure);
                disks.checkpoint((DiskStateMachine<?, ?>) machine);
            }
        });
    }

    /** Checks that a new instance finds the whole state in the files that another one has closed. */
    private void checkRestart(int count) {
        String failure = "a restart after command " + count
                + " loses state: close must write the whole state to the files, and open must load all of it";
        step(failure, disks -> {
            S machine = after(0, disks);
            disks.restart((DiskStateMachine<?, ?>) after(count, disks), (DiskStateMachine<?, ?>) machine);
            requireSameFrom(count, machine, disks, failure);
        });
    }

    private static void step(String failure, Step step) {
        try (TemporaryDiskStateMachines disks = new TemporaryDiskStateMachines()) {
            step.run(disks);
        } catch (Exception e) {
            throw new AssertionError(failure + "\nThe machine threw " + e, e);
        }
    }

    /**
     * Compares a restored state machine with a reference instance that has applied the first {@code count} commands. It
     * then applies each remaining command to both and compares them again. This detects a snapshot that omits internal
     * data, such as a counter, whose loss becomes visible only after further commands.
     */
    private void requireSameFrom(int count, S machine, TemporaryDiskStateMachines disks, String failure)
            throws Exception {
        S reference = after(count, disks);
        for (int applied = count; applied <= commands.size(); applied++) {
            Object expected = state.apply(reference);
            Object actual = state.apply(machine);
            if (!Objects.deepEquals(expected, actual)) {
                throw new AssertionError(failure + "\nAfter command " + applied + ", expected " + text(expected)
                        + " but was " + text(actual));
            }
            if (applied < commands.size()) {
                apply(reference, applied);
                apply(machine, applied);
            }
        }
    }

    private S after(int count, TemporaryDiskStateMachines disks) throws Exception {
        S machine = machines.get();
        disks.open(machine);
        IntStream.range(0, count).forEach(position -> apply(machine, position));
        return machine;
    }

    private void apply(S machine, int position) {
        long index = position + 1L;
        EntryInfo entry = EntryInfo.of(index, Instant.ofEpochSecond(index));
        try {
            machine.apply(
                    codec.decode(commands.get(position)),
                    machine instanceof ActiveStateMachine ? entry.withEffects(new NoOpEffects<C>(entry)) : entry);
        } catch (CommandRefusedException e) {
            // A refused command is a normal outcome, so continue with the next one.
        }
    }

    /** Formats a value in brackets, including the elements of arrays. */
    private static String text(@Nullable Object value) {
        return Arrays.deepToString(new @Nullable Object[] {value});
    }
}
