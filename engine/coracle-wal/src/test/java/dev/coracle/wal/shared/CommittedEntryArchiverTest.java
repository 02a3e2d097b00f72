package dev.coracle.wal.shared;

import static dev.coracle.contracts.Samples.entries;
import static dev.coracle.contracts.Samples.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.contracts.Recovered;
import dev.coracle.node.StorageException;
import dev.coracle.sim.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Rounds in which many groups are written in one batch. */
final class CommittedEntryArchiverTest {
    private static final int GROUPS = 10;
    private static final SharedLogOptions OPTIONS = new SharedLogOptions(SharedFixture.JOURNAL, 4_000, 20_000, 300);

    private final SharedFixture log = new SharedFixture(OPTIONS);

    /** Gives each group an entry, which begins a round. */
    private static SharedLogStore beginRound(SharedFixture fixture) throws StorageException {
        SharedLogStore store = fixture.open();
        for (long group = 0; group < GROUPS; group++) {
            store.append(group, state(1, 0, 1), entries(1, 1, 1, 400));
        }
        store.sync();
        return store;
    }

    private static void assertNothingIsLost(SharedLogStore store) throws StorageException {
        for (long group = 0; group < GROUPS; group++) {
            assertThat(Recovered.of(store, group).entries()).isEqualTo(entries(1, 1, 1, 400));
        }
    }

    private void assertFiledExcept(long unfiled) throws StorageException, IOException {
        log.cutPower();
        assertNothingIsLost(log.open());
        for (long group = 0; group < GROUPS; group++) {
            assertThat(log.disk.exists(log.fileOf(group, 1))).isEqualTo(group != unfiled);
        }
    }

    @Test
    void aRoundEndsAlthoughNoHelperComes() throws StorageException, IOException {
        List<Runnable> called = new ArrayList<>();
        log.helpers = called::add;

        log.settle(beginRound(log));

        assertThat(called).hasSize(1);
        assertFiledExcept(-1);
    }

    @Test
    void helpersOnOtherThreadsFileEveryGroup() throws StorageException, IOException {
        log.helpers = task -> new Thread(task).start();

        log.settle(beginRound(log));

        assertFiledExcept(-1);
    }

    @Test
    void anUnwritableGroupLeavesTheRestOfItsBatchAlone() throws StorageException, IOException {
        SharedLogStore store = beginRound(log);
        log.sim.setFault((operation, path) -> {
            if (path.equals(log.fileOf(4, 1))) {
                throw new IOException("Input/output error");
            }
        });

        log.settle(store);

        assertFiledExcept(4);
    }

    @Test
    void aDiskThatIsFullForAMomentRepeatsOnlyTheFailedGroup() throws StorageException, IOException {
        SharedLogStore store = beginRound(log);
        AtomicInteger syncs = new AtomicInteger();
        log.sim.setFault((operation, path) -> {
            if (operation == SimDisk.Operation.SYNC && path.toString().endsWith(".entries")) {
                if (syncs.incrementAndGet() == 4) {
                    log.sim.setCapacity(log.sim.usedBytes() + 10_000);
                    throw new IOException("No space left on device");
                }
                log.sim.setCapacity(Long.MAX_VALUE);
            }
        });

        log.settle(store);
        log.settle(store);

        assertThat(syncs).hasValue(GROUPS + 1);
        assertFiledExcept(-1);
    }

    @Test
    void aFullDiskRefusesADropAndLeavesTheLogUsable() throws StorageException {
        SharedFixture roomy = new SharedFixture(new SharedLogOptions(SharedFixture.JOURNAL, 1 << 20, 20_000, 300));
        SharedLogStore store = beginRound(roomy);
        roomy.sim.setCapacity(roomy.sim.usedBytes());
        for (long term = 2; store.makeRoom(0, 0); term++) {
            store.append(0, state(term, 0, 1), List.of());
            store.sync();
        }

        assertThatThrownBy(() -> store.drop(3)).hasMessage("the disk is full");

        assertNothingIsLost(store);
        roomy.sim.setCapacity(Long.MAX_VALUE);
        store.drop(3);
        assertThat(store.groups()).doesNotContain(3L);
    }

    @Test
    void aPowerCutAtAnyOperationOfABatchLosesNothing() throws StorageException, IOException {
        boolean completed = false;
        for (int at = 1; !completed; at++) {
            SharedFixture run = new SharedFixture(OPTIONS);
            SharedLogStore store = beginRound(run);
            run.sim.setFault(SimDisk.dyingAt(at));
            try {
                run.settle(store);
                run.disk.syncDirectory(SharedFixture.ROOT);
                completed = true;
            } catch (StorageException | IllegalStateException | SimDisk.PowerOffException e) {
                assertThat(e).hasMessageContaining("the power is off");
            }
            run.sim.crash(new Random(at)::nextInt);

            assertNothingIsLost(run.open());
        }
    }
}
