package dev.coracle.node.internal.health;

import dev.coracle.node.LogStore;
import dev.coracle.node.internal.apply.ApplierActivity;
import dev.coracle.node.internal.apply.ApplierQueue;
import dev.coracle.node.internal.base.Logging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.storage.OutstandingWrites;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether this node's disk and state machine let it serve as a leader. Counted in ticks, so a process that was paused does
 * not blame them for more than an election timeout. The loop's.
 *
 * <p>Invariant: a node declines leadership sooner, and for longer, than it gives leadership up. A fault that all members
 * share, such as a command that is slow everywhere, therefore causes no election.
 */
public final class Health {
    /** After how many election timeouts without progress the state machine counts as hanging. Half of that is a stall. */
    static final int HANG_TIMEOUTS = 3;

    /** For how many election timeouts after a stall the node still declines leadership. */
    private static final int RECOVERY_TIMEOUTS = 2;

    // NB: the status page recognizes this text and " hangs: " in the reports of members, also of other versions.
    private static final String DISK_FULL = "its disk is nearly full";
    private static final Logger LOGGER = LoggerFactory.getLogger(Logging.NAME);

    private final String id;
    private final long electionTicks;
    private final LogStore store;
    private final OutstandingWrites writes;
    private final ApplierQueue applier;
    private final ApplierActivity activity;
    private final Supplier<@Nullable String> snapshotFault;

    private long seenSteps;

    /** For how long the applier has had work and begun no new step. */
    private long stalledTicks;

    private long recoveryTicksLeft;
    private long fullTicks;

    public Health(
            NodeSettings settings,
            LogStore store,
            OutstandingWrites writes,
            ApplierQueue applier,
            ApplierActivity activity,
            Supplier<@Nullable String> snapshotFault) {
        this.id = Long.toUnsignedString(settings.id);
        this.electionTicks = settings.electionTicks;
        this.store = store;
        this.writes = writes;
        this.applier = applier;
        this.activity = activity;
        this.snapshotFault = snapshotFault;
    }

    public void tick() {
        fullTicks = store.hasSpace() ? 0 : fullTicks + 1;
        boolean hung = applierHangs();
        long steps = activity.steps();
        stalledTicks = applier.isBusy() && steps == seenSteps ? stalledTicks + 1 : 0;
        seenSteps = steps;
        boolean stalled = 2 * stalledTicks > HANG_TIMEOUTS * electionTicks;
        recoveryTicksLeft = stalled ? RECOVERY_TIMEOUTS * electionTicks : Math.max(0, recoveryTicksLeft - 1);
        if (applierHangs() && !hung) {
            LOGGER.warn("node {}: {}{}", id, applierText(), activity.stack());
        } else if (hung && !applierHangs()) {
            LOGGER.info("node {}: its state machine continues", id);
        }
    }

    private boolean applierHangs() {
        return stalledTicks > HANG_TIMEOUTS * electionTicks;
    }

    private String applierText() {
        return "its state machine hangs: it has been " + activity.describe() + " for " + stalledTicks / electionTicks
                + " election timeouts";
    }

    /** Tells whether the node leaves leadership to others. */
    public boolean declinesLeadership() {
        return recoveryTicksLeft > 0 || writes.diskHangs() || !store.hasSpace() || snapshotFault.get() != null;
    }

    /** What hangs, or null if nothing does. */
    @Nullable
    String hangDescription() {
        if (writes.diskHangs()) {
            return "its disk hangs: no write has ended for two election timeouts";
        }
        return applierHangs() ? applierText() : null;
    }

    /** Why the node cannot serve as a leader, or null if it can. */
    @Nullable
    public String servingFault() {
        String hanging = hangDescription();
        return hanging == null && fullTicks > electionTicks ? DISK_FULL : hanging;
    }

    /** Why not even a new snapshot could be sent, or null. */
    @Nullable
    public String snapshotFault() {
        return snapshotFault.get();
    }

    /** Why the node should not lead any longer, or null. */
    @Nullable
    public String fault() {
        String serving = servingFault();
        return serving == null ? snapshotFault() : serving;
    }
}
