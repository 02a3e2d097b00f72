package dev.coracle.node.internal.health;

import dev.coracle.node.LogStore;
import dev.coracle.node.internal.apply.ApplyTaskQueue;
import dev.coracle.node.internal.apply.StateMachineCallMonitor;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.storage.OutstandingWrites;
import dev.coracle.node.text.Reason;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether this node's disk and state machine are healthy enough for the node to lead. Used only by the node's
 * event loop.
 *
 * <p>Durations are counted in ticks rather than in real time, so that a pause of the whole process is not mistaken for
 * a fault.
 *
 * <p>A fault that affects all members, such as a command that is slow everywhere, must not cause an election. An
 * unhealthy follower therefore starts refusing leadership transfers before an equally unhealthy leader would attempt
 * one, and keeps refusing until that leader has stopped trying.
 */
public final class NodeHealthMonitor {
    /**
     * The number of election timeouts without progress after which the state machine counts as hung. A leader then
     * tries to transfer its leadership. A follower already refuses leadership once half this time has passed.
     */
    static final int HANG_TIMEOUTS = 3;

    /**
     * After a stalled state machine has resumed, the node still refuses to take over leadership for this many election
     * timeouts.
     */
    private static final int RECOVERY_TIMEOUTS = 2;

    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);

    private final String name;
    private final long electionTicks;
    private final LogStore store;
    private final OutstandingWrites writes;
    private final ApplyTaskQueue applier;
    private final StateMachineCallMonitor activity;
    private final Supplier<@Nullable String> snapshotFault;
    private final BooleanSupplier awaitsFirstSnapshot;
    private final ApplyBacklogEstimator backlog;

    private long seenSteps;

    /** The number of ticks for which the state machine has had pending work without starting a new call. */
    private long stalledTicks;

    private long seenRestoreReads;

    /** The number of those ticks that have passed since a restore last made progress. */
    private long hungTicks;

    private long recoveryTicksLeft;
    private long fullTicks;

    public NodeHealthMonitor(
            NodeSettings settings,
            LogStore store,
            OutstandingWrites writes,
            ApplyTaskQueue applier,
            StateMachineCallMonitor activity,
            Supplier<@Nullable String> snapshotFault,
            BooleanSupplier awaitsFirstSnapshot) {
        this.name = settings.logPrefix + "node " + Long.toUnsignedString(settings.id);
        this.electionTicks = settings.electionTicks;
        this.store = store;
        this.writes = writes;
        this.applier = applier;
        this.activity = activity;
        this.snapshotFault = snapshotFault;
        this.awaitsFirstSnapshot = awaitsFirstSnapshot;
        this.backlog = new ApplyBacklogEstimator(electionTicks, activity);
    }

    public void tick(long commit) {
        backlog.tick(commit);
        fullTicks = store.hasSpace() ? 0 : fullTicks + 1;
        boolean hung = applierHangs();
        long steps = activity.steps();
        boolean stalls = applier.isBusy() ? steps == seenSteps : awaitsFirstSnapshot.getAsBoolean();
        stalledTicks = stalls ? stalledTicks + 1 : 0;
        seenSteps = steps;
        long restoreReads = activity.restoreReads();
        boolean restores = restoreReads != seenRestoreReads || activity.isVerifying();
        hungTicks = stalls && !restores ? hungTicks + 1 : 0;
        seenRestoreReads = restoreReads;
        boolean stalled = 2 * stalledTicks > HANG_TIMEOUTS * electionTicks;
        recoveryTicksLeft = stalled ? RECOVERY_TIMEOUTS * electionTicks : Math.max(0, recoveryTicksLeft - 1);
        if (applierHangs() && !hung) {
            LOGGER.warn("{}: {}{}", name, applierText(), activity.stack());
        } else if (hung && !applierHangs()) {
            LOGGER.info("{}: its state machine is responding again", name);
        }
    }

    /**
     * Returns whether a call into the state machine is in progress and has lasted for at least two ticks of the Raft
     * timer.
     */
    public boolean isInLongCall() {
        return stalledTicks > 1 && activity.isInCall();
    }

    /** Tells whether the state machine has long been unable to serve requests, because it hangs or restores. */
    public boolean applierIsBlocked() {
        return stalledTicks > HANG_TIMEOUTS * electionTicks;
    }

    private boolean applierHangs() {
        return hungTicks > HANG_TIMEOUTS * electionTicks;
    }

    private String applierText() {
        String work = awaitsFirstSnapshot.getAsBoolean() && !applier.isBusy()
                ? "writing its first snapshot"
                : activity.describe();
        return "its state machine" + Reason.HANGS.words() + "it has been " + work + " for "
                + stalledTicks / electionTicks + " election timeouts";
    }

    /**
     * Tells whether this node should avoid becoming leader, because of a problem with its disk, state machine or
     * snapshots.
     */
    public boolean declinesLeadership() {
        return recoveryTicksLeft > 0 || writes.diskHangs() || !store.hasSpace() || snapshotFault.get() != null;
    }

    /** Returns whether this node is unhealthy, or its disk is about to count as hung. */
    public boolean expectsFault() {
        return declinesLeadership() || writes.diskStalls();
    }

    /** Returns whether the state machine would need more than an election timeout to reach {@code index}. */
    public boolean isBehind(long index) {
        return backlog.isBehind(index);
    }

    /** Describes the hung disk or state machine, or returns null if neither hangs. */
    @Nullable
    String hangDescription() {
        if (writes.diskHangs()) {
            return Reason.DISK_HANGS.words() + "no write has completed for two election timeouts";
        }
        return applierHangs() ? applierText() : null;
    }

    /**
     * Describes the fault that would keep this node from serving requests as a leader: a hung disk, a hung state
     * machine, a long restore or a full disk. Returns null if there is no such fault.
     */
    @Nullable
    public String servingFault() {
        String hanging = hangDescription();
        if (hanging == null && applierIsBlocked()) {
            return "it is " + activity.describe();
        }
        return hanging == null && fullTicks > electionTicks ? Reason.DISK_FULL.words() : hanging;
    }

    /**
     * Describes a fault that prevents sending any snapshot, even a newly taken one, or returns null if there is none.
     */
    @Nullable
    public String snapshotFault() {
        return snapshotFault.get();
    }

    /** Returns why the node should give up leadership, or null if it has no fault. */
    @Nullable
    public String fault() {
        String serving = servingFault();
        return serving == null ? snapshotFault() : serving;
    }
}
