package dev.coracle.testkit.internal.application;

import dev.coracle.EntryInfo;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.check.StateMachineChecker;
import dev.coracle.testkit.internal.world.SimProcess;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps an in-memory state machine as an {@link InPlaceStateMachine}, whose file on the simulated disk is complete only
 * after {@code close}, and is never synced. Checks {@link Invariant#KEPT_FILES_INTACT} and
 * {@link Invariant#OPEN_BEFORE_USE}.
 */
public final class SimulatedInPlaceStateMachine<C, R extends @Nullable Object> implements InPlaceStateMachine<C, R> {
    /** Creates the state machines of one group, and remembers what each {@code close} has written. */
    public static final class Factory {
        private final SplittableRandom random;
        private final BiConsumer<Invariant, String> violations;
        private final Set<ByteBuffer> saved = new HashSet<>();
        private long reused;
        private boolean failsCloses;

        public Factory(SplittableRandom random, BiConsumer<Invariant, String> violations) {
            this.random = random;
            this.violations = violations;
        }

        /** Wraps the state machine of a member that starts. An eighth of the starts roll back to the heap instead. */
        public <C, R extends @Nullable Object> StateMachine<C, R> wrap(
                SimProcess process, StateMachineChecker<C, R>.CheckedMachine machine) {
            return random.nextInt(8) == 0 ? machine : new SimulatedInPlaceStateMachine<>(machine, this, process);
        }

        /** Makes a tenth of the calls of {@code close} fail, which stops a member that installs a snapshot. */
        public void failCloses() {
            failsCloses = true;
        }

        /** Returns the number of starts that have reused their files. */
        public long reused() {
            return reused;
        }
    }

    /** The size to which the file is padded, so that a torn write cannot be recognized by the size. */
    private static final int PAGE_BYTES = 4 << 10;

    private final StateMachineChecker<C, R>.CheckedMachine machine;
    private final Factory factory;
    private final Disk disk;
    private @Nullable Path file;

    private SimulatedInPlaceStateMachine(
            StateMachineChecker<C, R>.CheckedMachine machine, Factory factory, SimProcess process) {
        this.machine = machine;
        this.factory = factory;
        this.disk = process.world().disk();
    }

    @Override
    public void open(Path directory) throws IOException {
        require(file == null, "is opened twice");
        Path path = directory.resolve("database");
        if (disk.exists(path)) {
            ByteBuffer found;
            try (DiskFile in = disk.open(path, Disk.Mode.READ)) {
                found = ByteBuffer.allocate((int) in.size());
                in.read(found, 0);
            }
            if (!factory.saved.contains(found.clear())) {
                factory.violations.accept(Invariant.KEPT_FILES_INTACT, path + " is not what a close has written");
                throw new IOException(path + " is damaged");
            }
            machine.restore(new ByteArrayInputStream(found.array(), Integer.BYTES, found.getInt(0)));
            factory.reused++;
        }
        write(path, new byte[PAGE_BYTES]);
        file = path;
    }

    private void write(Path path, byte[] bytes) throws IOException {
        try (DiskFile out = disk.open(path, disk.exists(path) ? Disk.Mode.WRITE : Disk.Mode.CREATE_NEW)) {
            out.truncate(bytes.length);
            out.write(ByteBuffer.wrap(bytes), 0);
        }
    }

    @Override
    public R apply(C command) {
        requireOpen("apply");
        return machine.apply(command);
    }

    @Override
    public R apply(C command, EntryInfo entry) {
        requireOpen("apply");
        return machine.apply(command, entry);
    }

    @Override
    public PinnedState snapshot() {
        requireOpen("snapshot");
        return machine.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
        requireOpen("restore");
        machine.restore(in);
    }

    @Override
    public void close() throws IOException {
        requireOpen("close");
        Path path = file;
        file = null;
        if (factory.failsCloses && factory.random.nextInt(10) == 0) {
            throw new IOException("a simulated failure of close");
        }
        if (path != null) {
            byte[] state = machine.saveUnchecked();
            byte[] bytes = ByteBuffer.allocate((Integer.BYTES + state.length) / PAGE_BYTES * PAGE_BYTES + PAGE_BYTES)
                    .putInt(state.length)
                    .put(state)
                    .array();
            write(path, bytes);
            factory.saved.add(ByteBuffer.wrap(bytes));
        }
    }

    private void requireOpen(String call) {
        require(file != null, "is not open, and " + call + " is called");
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            factory.violations.accept(Invariant.OPEN_BEFORE_USE, "an in-place state machine " + otherwise);
        }
    }
}
