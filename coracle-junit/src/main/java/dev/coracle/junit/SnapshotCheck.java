package dev.coracle.junit;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link RaftClusterExtension#assertSnapshots}. It compares states and not snapshots, since equal
 * states may be written differently, and incomplete snapshots are often equal.
 */
final class SnapshotCheck<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    private static final String INCOMPLETE =
            "is incomplete: writeTo must write the whole state and flush its own buffers, and restore must read all of it";
    private static final String NOT_PINNED =
            "is not pinned: snapshot() must copy whatever later commands modify, since writeTo runs after them";
    private static final String NOT_REPLACING =
            "does not replace an existing state: restore must discard everything that the machine had";

    private final Supplier<? extends S> machines;
    private final Codec<C> codec;
    private final Function<? super S, ?> state;
    private final List<byte[]> commands;

    SnapshotCheck(
            Supplier<? extends S> machines, Codec<C> codec, Function<? super S, ?> state, List<? extends C> commands) {
        this.machines = machines;
        this.codec = codec;
        this.state = Objects.requireNonNull(state, "state");
        this.commands = commands.stream().map(codec::encode).toList();
    }

    /** Each check relies on those before it, so that a failure names the right mistake. */
    void run() {
        int all = commands.size();
        requireSameFrom(
                0,
                after(0),
                "two machines differ without any snapshot: apply must be deterministic,"
                        + " and the compared state must implement equals");
        Object initial = state.apply(after(0));
        if (counts().allMatch(count -> Objects.deepEquals(initial, state.apply(after(count))))) {
            throw new IllegalArgumentException("commands: none of the " + all + " changes the state " + text(initial)
                    + "; pass commands that do, and make sure that each machine has a state of its own");
        }
        counts().forEach(count -> check(count, count, 0, INCOMPLETE));
        counts().forEach(count -> check(count, all, 0, NOT_PINNED));
        counts().forEach(count -> check(count, count, Math.max(0, count - 1), NOT_REPLACING));
        // Leaves something to discard even if no command removes anything.
        counts().forEach(count -> check(count, count, all, NOT_REPLACING));
    }

    private IntStream counts() {
        return IntStream.rangeClosed(0, commands.size());
    }

    /** Pins, writes and restores a snapshot, each on a machine that has applied the given number of commands. */
    private void check(int pinnedAfter, int writtenAfter, int restoredAfter, String mistake) {
        String failure = "the snapshot after command " + pinnedAfter + " " + mistake;
        S source = after(pinnedAfter);
        S target = after(restoredAfter);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            try (StateMachine.PinnedState pinned = source.snapshot()) {
                IntStream.range(pinnedAfter, writtenAfter).forEach(position -> apply(source, position));
                pinned.writeTo(bytes);
            }
            target.restore(new ByteArrayInputStream(bytes.toByteArray()));
            requireSameFrom(pinnedAfter, target, failure);
        } catch (IOException | RuntimeException e) {
            throw new AssertionError(failure + "\nThe machine threw " + e, e);
        }
    }

    /** Also compares after each remaining command, which reveals lost parts that the compared state does not show. */
    private void requireSameFrom(int count, S machine, String failure) {
        S reference = after(count);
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

    private S after(int count) {
        S machine = machines.get();
        IntStream.range(0, count).forEach(position -> apply(machine, position));
        return machine;
    }

    private void apply(S machine, int position) {
        long index = position + 1L;
        try {
            machine.apply(codec.decode(commands.get(position)), EntryInfo.of(index, Instant.ofEpochSecond(index)));
        } catch (CommandRefusedException e) {
            // A refusal is an ordinary outcome.
        }
    }

    /** Prints a value in brackets, and arrays with their elements. */
    private static String text(@Nullable Object value) {
        return Arrays.deepToString(new @Nullable Object[] {value});
    }
}
