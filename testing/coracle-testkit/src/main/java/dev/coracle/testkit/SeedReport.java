package dev.coracle.testkit;

import java.time.Duration;
import java.util.Map;

/**
 * A summary of the simulated run of one seed.
 *
 * @param seed the seed of the run
 * @param trace a hash of all messages that arrived, and of their times of arrival
 * @param time the simulated time that the run took
 * @param events the number of simulated events
 * @param elections the number of terms that had a leader
 * @param faults how often each fault was injected
 * @param operations the number of client operations that were checked
 * @param done the number of client operations that are known to have succeeded
 * @param applied the number of commands that were applied
 * @param restored the number of snapshots that were restored
 * @param framesLost the number of network frames that were lost
 * @param checkpoints the counts of checkpoints, if the state machines were on the simulated disks
 */
public record SeedReport(
        long seed,
        long trace,
        Duration time,
        long events,
        int elections,
        Map<Fault, Integer> faults,
        int operations,
        int done,
        long applied,
        long restored,
        long framesLost,
        Checkpoints checkpoints) {
    /**
     * Counts of the checkpoints in a run. A checkpoint is a snapshot of an on-disk state machine.
     *
     * @param taken how many checkpoints the state machines created
     * @param sent how many checkpoints were sent to another member and arrived there
     * @param installed how many checkpoints replaced the state of a running member
     * @param startedFrom how many times a member started from a checkpoint
     */
    public record Checkpoints(long taken, long sent, long installed, long startedFrom) {
        /** The counts of a run without checkpoints: all are zero. */
        public static final Checkpoints NONE = new Checkpoints(0, 0, 0, 0);

        /** Returns a new record in which each count is the sum of that count in this record and in {@code other}. */
        public Checkpoints plus(Checkpoints other) {
            return new Checkpoints(
                    taken + other.taken,
                    sent + other.sent,
                    installed + other.installed,
                    startedFrom + other.startedFrom);
        }
    }
}
