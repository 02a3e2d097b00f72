package dev.coracle.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.lab.torture.ClusterTortureRun.Check;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each verdict on a store, from the lines that holders report. */
class LockReportCollectorTest {
    private final LockReportCollector evidence = new LockReportCollector();

    @Test
    void sequentialHoldsAndHoldsOfDifferentLocksPass() {
        report("a", "VALID lock 5 10 15", "VALID lock 5 10 20", "VALID election 3 12 40");
        report("b", "VALID lock 7 21 30");

        assertThat(evidence.holds.neverTwo()).isEqualTo(new Check("never two valid holds", true, "3 holds"));
        assertThat(evidence.holds.tokensRise().held()).isTrue();
    }

    @Test
    void overlappingHoldsAreDetected() {
        report("a", "VALID lock 5 10 15", "VALID lock 5 10 50");
        report("b", "VALID lock 7 20 25", "VALID lock 9 30 35");

        assertFails(evidence.holds.neverTwo(), "lock 5 of a and lock 7 of b; lock 5 of a and lock 9 of b");
    }

    @Test
    void decreasingOrRepeatedTokensAreDetected() {
        report("a", "VALID lock 7 10 15");
        report("b", "VALID lock 7 20 25", "VALID lock 6 30 35");

        assertFails(evidence.holds.tokensRise(), "lock 7 of b after lock 7 of a; lock 6 of b after lock 7 of b");
    }

    @Test
    void aDeadHoldersLockMustBeTakenWithinTheTimeAllowed() {
        report("b", "VALID lock 3 1 2", "VALID lock 7 110 120", "VALID lock 9 500 510", "VALID election 8 210 220");
        evidence.holds.died("lock", 5, 10, Duration.ofNanos(100));
        assertThat(evidence.holds.freeAfterDeaths().held()).isTrue();

        evidence.holds.died("lock", 8, 200, Duration.ofNanos(100));
        assertFails(evidence.holds.freeAfterDeaths(), "lock 8 was not free");
    }

    @Test
    void aLockThatIsNeverReleasedIsDetected() {
        report("a", "VALID lock 5 1 2");
        evidence.holds.died("lock", 5, 10, Duration.ofDays(1));

        assertFails(evidence.holds.freeAfterDeaths(), "lock 5 was not free");
    }

    @Test
    void aLateWriteWithAStaleTokenIsRefused() {
        evidence.resources.paused("lock", 5);
        report("b", "WRITE lock 7 20", "WRITE lock 7 20", "WRITE election 3 5");
        report("a", "WRITE lock 5 10");

        assertThat(evidence.resources.lateWritesAreRefused().held()).isTrue();
        assertThat(evidence.resources.acceptedWritesAreInOrder().line()).endsWith("ok   3 writes");
    }

    @Test
    void anAcceptedLateWriteIsDetected() {
        evidence.resources.paused("lock", 7);
        report("b", "WRITE lock 7 20");
        report("a", "WRITE lock 7 10");

        assertFails(evidence.resources.lateWritesAreRefused(), "no write of lock 7 was refused");
        assertFails(evidence.resources.acceptedWritesAreInOrder(), "lock 7 wrote after the later hold 7");
    }

    @Test
    void aWatchMayRestartInANewProcess() {
        report("a", "WATCHING 2", "EVENTS 2 22", "WATCHING 4", "EVENTS 4 44");
        report("b", "WATCHING 3", "EVENTS 3 33", "EVENTS 4 44");

        assertThat(evidence.watchers.noGapOrRepetition(4).held()).isTrue();
    }

    @Test
    void aGapInAWatchIsDetected() {
        report("a", "WATCHING 2", "EVENTS 2 22", "EVENTS 4 44");

        assertFails(evidence.watchers.noGapOrRepetition(4), "a heard of revision 4 instead of 3");
    }

    @Test
    void aDuplicateWatchEventIsDetected() {
        report("a", "WATCHING 2", "EVENTS 2 22", "EVENTS 2 22");

        assertFails(evidence.watchers.noGapOrRepetition(2), "a heard of revision 2 instead of 3");
    }

    @Test
    void watchesThatDisagreeAreDetected() {
        report("a", "WATCHING 2", "EVENTS 2 22");
        report("b", "WATCHING 2", "EVENTS 2 23");

        assertFails(evidence.watchers.noGapOrRepetition(2), "b heard other events of revision 2");
    }

    @Test
    void aStalledWatchIsDetected() {
        report("a", "WATCHING 2", "EVENTS 2 22");

        assertFails(evidence.watchers.noGapOrRepetition(3), "a never heard of revision 3");
    }

    @Test
    void anEmptyRunFailsEveryCheck() {
        assertThat(List.of(
                        evidence.holds.neverTwo(),
                        evidence.holds.tokensRise(),
                        evidence.holds.freeAfterDeaths(),
                        evidence.resources.lateWritesAreRefused(),
                        evidence.resources.acceptedWritesAreInOrder(),
                        evidence.watchers.noGapOrRepetition(1)))
                .noneMatch(Check::held);
    }

    private void report(String holder, String... lines) {
        List.of(lines).forEach(line -> evidence.add(holder, line));
    }

    private static void assertFails(Check check, String found) {
        assertThat(check.line()).contains("FAILED", found);
    }
}
