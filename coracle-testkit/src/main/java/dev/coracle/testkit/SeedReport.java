package dev.coracle.testkit;

import java.time.Duration;
import java.util.Map;

/**
 * What happened in the world of a seed.
 *
 * @param seed the seed
 * @param trace depends on every message that arrived, and when
 * @param time the simulated time
 * @param events how much happened
 * @param elections how many leaders there were
 * @param faults what was done to the cluster, and how often
 * @param operations how many operations of clients were checked
 * @param done how many of them were seen to be done
 * @param applied how many commands were applied
 * @param restored how many snapshots were restored
 * @param framesLost how many frames of messages got lost
 * @param checkpoints what machines on the simulated disks did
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
     * How many checkpoints there were.
     *
     * @param taken those that a machine created
     * @param sent those that arrived at another member
     * @param installed those that replaced the state of a running member
     * @param startedFrom those from which a member started
     */
    public record Checkpoints(long taken, long sent, long installed, long startedFrom) {
        /** Those of machines on the heap. */
        public static final Checkpoints NONE = new Checkpoints(0, 0, 0, 0);

        /** The sum of both. */
        public Checkpoints plus(Checkpoints other) {
            return new Checkpoints(
                    taken + other.taken,
                    sent + other.sent,
                    installed + other.installed,
                    startedFrom + other.startedFrom);
        }
    }

    /** A report without checkpoints. */
    public SeedReport(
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
            long framesLost) {
        this(
                seed,
                trace,
                time,
                events,
                elections,
                faults,
                operations,
                done,
                applied,
                restored,
                framesLost,
                Checkpoints.NONE);
    }
}
