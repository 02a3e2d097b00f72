package dev.coracle.junit;

import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Opens disk state machines in temporary directories as a member would, for one step of a {@link SnapshotRoundTripCheck}.
 * Closing this object closes the state machines and deletes their files.
 */
final class TemporaryDiskStateMachines implements AutoCloseable {
    private final TemporaryDirectory files = new TemporaryDirectory();
    private final IdentityHashMap<DiskStateMachine<?, ?>, Path> open = new IdentityHashMap<>();

    /** Opens a disk state machine in an empty directory. Does nothing for an in-memory state machine. */
    void open(StateMachine<?, ?> machine) throws Exception {
        if (machine instanceof DiskStateMachine<?, ?> onDisk) {
            open(onDisk, Files.createDirectory(files.newName()));
        }
    }

    private void open(DiskStateMachine<?, ?> machine, Path directory) throws Exception {
        machine.open(directory);
        open.put(machine, directory);
    }

    /** Closes a disk state machine, and returns the directory that it has left. */
    private Path close(DiskStateMachine<?, ?> machine) throws Exception {
        Path directory = Objects.requireNonNull(open.remove(machine));
        machine.close();
        return directory;
    }

    /** Reopens a disk state machine in an empty directory, as a member does before {@code restore}. */
    void empty(StateMachine<?, ?> machine) throws Exception {
        if (machine instanceof DiskStateMachine<?, ?> onDisk) {
            close(onDisk);
            open(machine);
        }
    }

    /** Closes two disk state machines, and opens the second on the files of the first, as a clean restart does. */
    void restart(DiskStateMachine<?, ?> before, DiskStateMachine<?, ?> after) throws Exception {
        close(after);
        open(after, close(before));
    }

    Path checkpoint(DiskStateMachine<?, ?> machine) throws Exception {
        Path target = files.newName();
        machine.checkpoint(target);
        return target;
    }

    /** Closes a disk state machine, and reopens it from the files of a checkpoint. */
    void install(DiskStateMachine<?, ?> machine, Path checkpoint) throws Exception {
        close(machine);
        open(machine, fill(machine, checkpoint));
    }

    private Path fill(DiskStateMachine<?, ?> machine, Path checkpoint) throws IOException {
        Path directory = Files.createDirectory(files.newName());
        try (Stream<Path> paths = Files.walk(checkpoint)) {
            for (Path file : paths.filter(Files::isRegularFile).toList()) {
                String name = checkpoint.relativize(file).toString().replace(File.separatorChar, '/');
                Path target = directory.resolve(name);
                Files.createDirectories(target.getParent());
                if (machine.neverChanges(name)) {
                    Files.createLink(target, file);
                } else {
                    Files.copy(file, target);
                }
            }
        }
        return directory;
    }

    @Override
    public void close() {
        try (files) {
            for (DiskStateMachine<?, ?> machine : open.keySet()) {
                machine.close();
            }
        } catch (Exception e) {
            throw new IllegalStateException("a machine cannot be closed: " + e, e);
        }
    }
}
