package dev.coracle.testkit.internal.application;

import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs an application's state machines that need real files in a temporary directory.
 *
 * <p>The storage engine of a {@link DiskStateMachine} writes different bytes in each run. If the simulation stored or sent those bytes, two runs
 * with the same seed would differ in timing. So the simulation sees only a wrapper that looks like an in-memory state
 * machine.
 *
 * <p>A snapshot of the wrapper holds just a count of the applied commands, and a digest of the state. The state itself
 * is saved in a real checkpoint directory. There is one such directory for each count, shared by all members. Whichever
 * member first takes a snapshot at that count creates the directory. To restore a snapshot, the wrapper looks up the
 * directory by the snapshot's count.
 */
public final class TempDirectoryStateMachines implements AutoCloseable {
    /** A checkpoint's directory, and the checksum that each of its files had when the checkpoint was taken. */
    private record Checkpoint(Path directory, Map<String, Long> files) {
        static final Checkpoint EMPTY = new Checkpoint(Path.of(""), Map.of());

        void requireUnchanged() throws IOException {
            for (Map.Entry<String, Long> file : files.entrySet()) {
                if (checksum(out -> Files.copy(directory.resolve(file.getKey()), out)) != file.getValue()) {
                    throw new IOException(file.getKey() + " has changed since it is in a checkpoint: checkpoint must"
                            + " copy such a file, and neverChanges must be false for it");
                }
            }
        }
    }

    /** The only file in the checkpoint of an {@link InPlaceStateMachine}. */
    private static final String SNAPSHOT = "snapshot";

    private final Map<Long, Checkpoint> checkpoints = new HashMap<>();
    private final IdentityHashMap<SimDisk, Path> kept = new IdentityHashMap<>();
    private @Nullable Path root;
    private int directories;

    /**
     * Wraps an on-disk state machine so that a member can use it like an in-memory state machine. {@code machine} is
     * opened inside the simulated {@code process}, and is closed when that process ends.
     */
    public <C, R extends @Nullable Object> StateMachine<C, R> adapt(
            DiskStateMachine<C, R> machine, SimProcess process) {
        Adapter<C, R> adapter = new Adapter<>(machine);
        process.after(0, () -> adapter.switchTo(Checkpoint.EMPTY));
        process.atEnd(() -> adapter.switchTo(null));
        return adapter;
    }

    /**
     * Creates a state machine in a directory that lasts as long as the host's disk. An {@link AutoCloseable} state
     * machine is closed when the host's process ends.
     */
    public <S> S inKeptDirectory(SimulatedMachine host, Function<Path, S> machines) {
        S machine = machines.apply(kept.computeIfAbsent(host.disk(), disk -> newDirectory()));
        if (machine instanceof AutoCloseable open && !(machine instanceof DiskStateMachine)) {
            Objects.requireNonNull(host.process()).atEnd(() -> {
                try {
                    open.close();
                } catch (Exception e) {
                    throw new IllegalStateException("closing the state machine failed", e);
                }
            });
        }
        return machine;
    }

    private Path newDirectory() {
        try {
            return Files.createDirectory(newName());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Deletes the temporary directory that holds the state machines' files. Call this only after all simulated
     * processes have ended.
     */
    @Override
    public void close() {
        try {
            if (root != null) {
                delete(root);
                root = null;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path newName() throws IOException {
        if (root == null) {
            root = Files.createTempDirectory("coracle-simulation-");
        }
        return root.resolve(String.valueOf(directories++));
    }

    private static List<Path> tree(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.sorted(Comparator.reverseOrder()).toList();
        }
    }

    private static void delete(Path directory) throws IOException {
        for (Path path : tree(directory)) {
            Files.delete(path);
        }
    }

    private static long checksum(StateMachine.PinnedState bytes) throws IOException {
        CRC32C checksum = new CRC32C();
        try (bytes) {
            bytes.writeTo(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
        }
        return checksum.getValue();
    }

    private final class Adapter<C, R extends @Nullable Object> implements StateMachine<C, R> {
        private final DiskStateMachine<C, R> machine;

        /** The directory that holds the wrapped state machine's files; null while that state machine is closed. */
        private @Nullable Path directory;

        private Checkpoint origin = Checkpoint.EMPTY;
        private long commands;

        Adapter(DiskStateMachine<C, R> machine) {
            this.machine = machine;
        }

        @Override
        public R apply(C command) {
            commands++;
            return machine.apply(command);
        }

        @Override
        public R apply(C command, EntryInfo entry) {
            commands++;
            return machine.guardApply(() -> machine.apply(command, entry));
        }

        @Override
        public PinnedState snapshot() {
            long pinned = commands;
            try {
                if (!checkpoints.containsKey(pinned)) {
                    checkpoints.put(pinned, checkpoint());
                }
                long digest = digest();
                return out -> {
                    new DataOutputStream(out).writeLong(pinned);
                    new DataOutputStream(out).writeLong(digest);
                };
            } catch (Exception e) {
                // Do not throw here, because that would stop the member. Return a snapshot that throws when it is
                // written, so that only this snapshot fails, as it would in production.
                return out -> {
                    throw new IOException("the checkpoint after command " + pinned + " has failed: " + e, e);
                };
            }
        }

        private Checkpoint checkpoint() throws Exception {
            Path target = newName();
            if (machine instanceof InPlaceStateMachine) {
                writeSnapshotAndReopen(target);
            } else {
                machine.checkpoint(target);
            }
            origin.requireUnchanged();
            Map<String, Long> files = new TreeMap<>();
            for (Path file : tree(target)) {
                if (!Files.isDirectory(file)) {
                    String name = target.relativize(file).toString().replace(File.separatorChar, '/');
                    files.put(name, checksum(out -> Files.copy(file, out)));
                }
            }
            return new Checkpoint(target, files);
        }

        /** Saves an in-place state machine's snapshot, and checks that a clean restart would keep its state. */
        private void writeSnapshotAndReopen(Path target) throws Exception {
            try (PinnedState pinned = machine.snapshot();
                    OutputStream out =
                            Files.newOutputStream(Files.createDirectory(target).resolve(SNAPSHOT))) {
                pinned.writeTo(out);
            }
            long before = digest();
            machine.close();
            machine.open(Objects.requireNonNull(directory));
            if (digest() != before) {
                throw new IOException("close must write the whole state to the files, and open must load it");
            }
        }

        private long digest() throws IOException {
            Optional<PinnedState> digest = machine.digest();
            if (digest.isEmpty() && machine instanceof InPlaceStateMachine) {
                return checksum(machine.snapshot());
            }
            return digest.isPresent() ? checksum(digest.get()) : 0;
        }

        @Override
        public void restore(InputStream in) throws IOException {
            DataInputStream data = new DataInputStream(in);
            commands = data.readLong();
            switchTo(Objects.requireNonNull(checkpoints.get(commands)));
            if (digest() != data.readLong()) {
                throw new IllegalStateException("the digest after open differs from that before the checkpoint");
            }
        }

        /**
         * Restarts the application's state machine on a fresh copy of the files in {@code checkpoint}. A null
         * checkpoint only closes the state machine.
         */
        void switchTo(@Nullable Checkpoint checkpoint) {
            try {
                Path old = directory;
                directory = null;
                if (old != null) {
                    machine.close();
                    delete(old);
                }
                if (checkpoint != null) {
                    boolean inPlace = machine instanceof InPlaceStateMachine;
                    Path filled = fill(inPlace ? Checkpoint.EMPTY : checkpoint);
                    machine.open(filled);
                    directory = filled;
                    if (inPlace && !checkpoint.files().isEmpty()) {
                        try (InputStream in =
                                Files.newInputStream(checkpoint.directory().resolve(SNAPSHOT))) {
                            machine.restore(in);
                        }
                    }
                    origin = checkpoint;
                }
            } catch (Exception e) {
                throw new IllegalStateException("the machine cannot be closed or opened: " + e, e);
            }
        }

        private Path fill(Checkpoint checkpoint) throws IOException {
            Path target = Files.createDirectory(newName());
            checkpoint.requireUnchanged();
            for (String name : checkpoint.files().keySet()) {
                Path from = checkpoint.directory().resolve(name);
                Path to = target.resolve(name);
                Files.createDirectories(to.getParent());
                if (machine.neverChanges(name)) {
                    Files.createLink(to, from);
                } else {
                    Files.copy(from, to);
                }
            }
            return target;
        }
    }
}
