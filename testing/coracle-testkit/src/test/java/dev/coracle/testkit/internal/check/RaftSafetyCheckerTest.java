package dev.coracle.testkit.internal.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.NodeView;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RoleName;
import dev.coracle.testkit.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A member has synced ten entries of term 1, of which three are committed, and starts again after a power cut. */
class RaftSafetyCheckerTest {
    private final List<Invariant> broken = new ArrayList<>();
    private final RaftSafetyChecker checker = new RaftSafetyChecker((invariant, text) -> broken.add(invariant));

    @BeforeEach
    void runOnce() {
        checker.onFirstVoters(Set.of(1L, 2L, 3L));
        startWith(log -> append(log, 10));
    }

    @Test
    void entriesThatALeadersSnapshotReplacesAreNotReportedAsForgotten() {
        startWith(log -> {
            append(log, 10);
            log.onSnapshot(8, 2);
        });

        assertThat(checker.disk(1).lastIndex()).isEqualTo(8);
        assertThat(broken).isEmpty();
    }

    @Test
    void aSnapshotThatReplacesACommittedEntryIsReported() {
        startWith(log -> {
            append(log, 10);
            log.onSnapshot(3, 2);
        });

        assertThat(broken).containsExactly(Invariant.NOTHING_FORGOTTEN);
    }

    @Test
    void entriesThatAreMissingBehindAMatchingSnapshotAreReported() {
        startWith(log -> log.onSnapshot(8, 1));

        assertThat(broken).containsExactly(Invariant.NOTHING_FORGOTTEN);
    }

    private static void append(LogAfterPowerLoss log, int count) {
        for (long index = 1; index <= count; index++) {
            log.onEntry(index, 1, false, index);
        }
    }

    private void startWith(Consumer<LogAfterPowerLoss> records) {
        checker.onRun(
                1,
                77,
                listener -> {
                    LogAfterPowerLoss log = new LogAfterPowerLoss(() -> {}, listener);
                    log.onState(2, 0, 3);
                    records.accept(log);
                    return log;
                },
                new NodeView(RoleName.FOLLOWER, 0, 2, 3, 0, ConfState.ofVoters(1L, 2L, 3L)));
    }
}
