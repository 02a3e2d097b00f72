package dev.coracle.lab.torture;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Plans which fault is injected when, for how long, and into which member. The plan depends only on the seed, the
 * number of members, the allowed faults and the duration. A seed reproduces only the plan and not the run, because real
 * processes are not deterministic.
 */
final class FaultSchedule {
    private static final int LEAD_MILLIS = 1_500;
    private static final int MAX_GAP_MILLIS = 1_500;
    private static final int BETWEEN_CUTS_MILLIS = 6_000;

    /**
     * One planned fault.
     *
     * @param atMillis when the fault begins, measured from the start of the run
     * @param holdMillis how long the fault lasts
     * @param fault the kind of fault
     * @param onLeader whether the fault targets the member that is the leader at that time
     * @param member the index of the target member if {@code onLeader} is false
     * @param others selects the second member for a fault between two members: its index is the target's index plus
     *     this value, modulo the number of members
     * @param isEarly whether the fault may hit a member that is still starting
     */
    record Step(
            int atMillis, int holdMillis, FaultType fault, boolean onLeader, int member, int others, boolean isEarly) {}

    /**
     * One step of a rolling upgrade, in which a member is started with the older or the newer version.
     *
     * @param member the member's index
     * @param isJoiner true if the member is new and joins the cluster; false if it is stopped and restarted
     * @param isNewer whether the member is started with the current version rather than the older one
     * @param isLeader whether the member is made the leader before it is stopped
     * @param isKilled true to stop the member with SIGKILL; false to use SIGTERM
     * @param fallsBehind whether the member stays down until it needs a snapshot
     */
    record Move(
            int member, boolean isJoiner, boolean isNewer, boolean isLeader, boolean isKilled, boolean fallsBehind) {}

    private FaultSchedule() {}

    /**
     * Returns the planned faults, ordered by start time. Every kind of fault occurs once before any kind repeats. A
     * third of the faults begin while the previous one is still active.
     */
    static List<Step> of(long seed, int members, Set<FaultType> faults, Duration time) {
        List<Step> steps = new ArrayList<>();
        if (faults.isEmpty()) {
            return steps;
        }
        SplittableRandom random = new SplittableRandom(seed);
        List<FaultType> deck = new ArrayList<>();
        long at = LEAD_MILLIS;
        while (at < time.toMillis()) {
            if (deck.isEmpty()) {
                deck.addAll(new TreeSet<>(faults));
            }
            FaultType fault = deck.remove(random.nextInt(deck.size()));
            int hold = fault.minHoldMillis + random.nextInt(fault.maxHoldMillis - fault.minHoldMillis + 1);
            boolean onLeader = random.nextBoolean();
            int member = random.nextInt(members);
            int others = 1 + random.nextInt(members - 1);
            // Never fill the disk of a member that is still starting, because its start is then allowed to fail. The
            // fault KILL_FULL tests that case separately.
            boolean isEarly = random.nextInt(4) == 0 && fault != FaultType.FULL_DISK;
            steps.add(new Step((int) at, hold, fault, onLeader, member, others, isEarly));
            boolean overlaps = random.nextInt(3) == 0;
            at += overlaps ? random.nextInt(hold + 1) : hold + random.nextInt(MAX_GAP_MILLIS);
        }
        return steps;
    }

    /**
     * Returns a plan that repeatedly cuts the power of all members, with enough time in between for them to restart and
     * accept writes.
     */
    static List<Step> powerCuts(Duration time) {
        List<Step> steps = new ArrayList<>();
        for (long at = BETWEEN_CUTS_MILLIS; at < time.toMillis(); at += BETWEEN_CUTS_MILLIS) {
            steps.add(new Step((int) at, 0, FaultType.POWER_ALL, false, 0, 1, false));
        }
        return steps;
    }

    /**
     * Returns a plan for a rolling upgrade, in an order that the seed determines. The plan covers these cases:
     *
     * <ul>
     *   <li>The first upgraded member receives a snapshot from the older version.
     *   <li>A new member of either version joins.
     *   <li>One member is rolled back and upgraded again, while another still runs the older version.
     *   <li>The last member, before its own upgrade, receives a snapshot from the newer version.
     * </ul>
     *
     * @param members the initial number of members, which is also the index of the joining member
     */
    static List<Move> upgrade(long seed, int members) {
        SplittableRandom random = new SplittableRandom(seed);
        List<Integer> order = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            order.add(random.nextInt(i + 1), i);
        }
        int leaders = random.nextInt(members);
        int joiners = 1 + random.nextInt(members - 1);
        boolean joinsNewer = random.nextBoolean();
        int last = order.get(members - 1);
        List<Move> moves = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            if (i == joiners) {
                moves.add(new Move(members, true, joinsNewer, false, false, false));
            }
            if (i == members - 1) {
                if (!joinsNewer) {
                    moves.add(new Move(members, false, true, false, random.nextBoolean(), false));
                }
                moves.add(new Move(last, false, false, false, random.nextBoolean(), true));
                int back = order.get(random.nextInt(members - 1));
                moves.add(new Move(back, false, false, false, random.nextBoolean(), false));
                moves.add(new Move(back, false, true, false, random.nextBoolean(), false));
            }
            moves.add(new Move(order.get(i), false, true, i == leaders, random.nextBoolean(), i == 0));
        }
        return moves;
    }
}
