package dev.coracle.testkit.internal.application;

import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.node.Disk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulatedBugException;
import dev.coracle.testkit.internal.check.StateMachineChecker;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Wraps an in-memory state machine as a {@link DiskStateMachine}, by saving the state to disk through {@link SimulatedLsmStorage}. A
 * member gets a new wrapper each time it starts. The wrapper checks that the member uses it only while it is open
 * ({@link Invariant#OPEN_BEFORE_USE}).
 */
final class SimulatedDiskStateMachine<C, R extends @Nullable Object> implements DiskStateMachine<C, R> {
    /**
     * The ways in which the simulated state machine deliberately misuses the checkpoint API. Coracle must tolerate any
     * single one of these mistakes. Each simulated cluster picks one value for all its state machines.
     */
    enum Mistake {
        NONE,
        LINKS_MANIFEST,
        CLAIMS_MANIFEST_NEVER_CHANGES
    }

    private static final int COMMANDS_PER_FLUSH = 20;

    private final StateMachineChecker<C, R>.CheckedMachine machine;
    private final DiskStateMachineFactory all;
    private final SimulatedMachine host;
    private final Disk disk;
    private final SplittableRandom random;
    private @Nullable SimulatedLsmStorage tables;
    private boolean wasOpen;
    private int pins;

    SimulatedDiskStateMachine(
            StateMachineChecker<C, R>.CheckedMachine machine,
            DiskStateMachineFactory all,
            SimulatedMachine host,
            Disk disk,
            SplittableRandom random) {
        this.machine = machine;
        this.all = all;
        this.host = host;
        this.disk = disk;
        this.random = random;
    }

    @Override
    public void open(Path directory) throws IOException {
        requireClosed("is opened");
        SimulatedLsmStorage opened = new SimulatedLsmStorage(disk, directory, random);
        byte[] state = opened.load();
        if (state != null) {
            machine.restore(new ByteArrayInputStream(state));
            all.onLoaded(wasOpen);
        }
        tables = opened;
        wasOpen = true;
    }

    @Override
    public R apply(C command) {
        requireOpen("apply");
        return machine.apply(command);
    }

    @Override
    public R apply(C command, EntryInfo entry) {
        SimulatedLsmStorage open = requireOpen("apply");
        R result = machine.apply(command, entry);
        if (random.nextInt(COMMANDS_PER_FLUSH) == 0) {
            try {
                open.flush(machine.save(), all.compacts());
            } catch (IOException e) {
                // Ignore the failure. The state is still in memory, and the next flush writes it to disk.
            }
        }
        return result;
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        SimulatedLsmStorage open = requireOpen("checkpoint");
        require(!disk.exists(target), "is to create " + target + ", which exists");
        beforePin();
        boolean fails = host.takeFailedCheckpoint();
        if (fails && random.nextBoolean()) {
            throw new SimulatedBugException();
        }
        open.flush(machine.save(), all.compacts());
        open.linkInto(target);
        if (fails) {
            throw new IOException("a simulated failure in the middle of a checkpoint");
        }
        if (all.mistake() == Mistake.LINKS_MANIFEST) {
            open.linkManifestInto(target);
        } else {
            open.copyManifestInto(target);
        }
        all.onTaken();
    }

    @Override
    public boolean neverChanges(String file) {
        return SimulatedLsmStorage.isTable(file) || all.mistake() == Mistake.CLAIMS_MANIFEST_NEVER_CHANGES;
    }

    @Override
    public Optional<PinnedState> digest() {
        requireOpen("digest");
        beforePin();
        byte[] state = machine.save();
        return all.hasDigests() ? Optional.of(counted(out -> out.write(state))) : Optional.empty();
    }

    @Override
    public PinnedState snapshot() {
        requireOpen("snapshot");
        return all.comesFromHeap() ? counted(machine.snapshot()) : DiskStateMachine.super.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
        requireOpen("restore");
        require(all.comesFromHeap(), "is to restore a snapshot, and no machine was ever on the heap");
        machine.restore(in);
    }

    @Override
    public void close() {
        requireOpen("close");
        require(pins == 0, "is closed while a state is pinned");
        tables = null;
    }

    private void beforePin() {
        Objects.requireNonNull(host.process()).beforePin();
    }

    private PinnedState counted(PinnedState pinned) {
        pins++;
        return new PinnedState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                pinned.writeTo(out);
            }

            @Override
            public void close() {
                pins--;
                pinned.close();
            }
        };
    }

    SimulatedLsmStorage requireOpen(String call) {
        require(tables != null, "is not open, and " + call + " is called");
        if (tables == null) {
            throw new IllegalStateException("the machine is not open");
        }
        return tables;
    }

    void requireClosed(String event) {
        require(tables == null, event + " while it is open");
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            all.violated(Invariant.OPEN_BEFORE_USE, "the machine on " + host.address() + " " + otherwise);
        }
    }
}
