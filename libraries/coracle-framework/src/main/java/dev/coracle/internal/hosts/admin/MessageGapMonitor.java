package dev.coracle.internal.hosts.admin;

import dev.coracle.effects.GapReport;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.node.Reply;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Looks for gaps in the messages between groups, which arise when a sender or recipient is restored to an earlier
 * state. It runs a {@link MessageGapFinder} on request. After a restore or a recovery, the root group's leader also
 * searches automatically until no gap is left.
 */
public final class MessageGapMonitor {
    /**
     * The number of searches that must find no gap in the messages between groups before automatic searching stops. The
     * second search covers messages that were in flight during the first.
     */
    private static final int CLEAN_SEARCHES = 2;

    private static final int MAX_PAUSE_ELECTION_TIMEOUTS = 16;

    private final GroupCatalogueUpdater updater;
    private final GroupLeaderTaskSender leaders;
    private final BooleanSupplier hasEffects;
    private final BooleanSupplier leads;

    /**
     * Whether the whole cluster was restored from backups. If so, any two groups may have a message gap, because their
     * backups may have been taken at different times.
     */
    private final boolean allRestored;

    // The following fields are used only on the root group's worker thread.
    private @Nullable GroupCatalogueState followed;
    private int searchesLeft;
    private int pause;

    /**
     * A counter that is incremented whenever a group is restored. Each restore starts a series of searches for lost
     * messages, and a series ends when it sees that the counter has changed.
     */
    private long generation;

    MessageGapMonitor(
            GroupCatalogueUpdater updater,
            GroupLeaderTaskSender leaders,
            BooleanSupplier hasEffects,
            BooleanSupplier leads,
            boolean allRestored) {
        this.updater = updater;
        this.leaders = leaders;
        this.hasEffects = hasEffects;
        this.leads = leads;
        this.allRestored = allRestored;
    }

    /**
     * Searches for gaps in the messages between all groups. If {@code accepts} is true, the gaps that are found are
     * accepted, so that delivery continues past them. Thread-safe.
     */
    public void find(boolean accepts, long deadlineNanos, Reply<GapReport> reply) {
        Reply<GapReport> bounded = updater.bounded(deadlineNanos, reply);
        long endNanos = deadlineNanos - (deadlineNanos - updater.timing().nanoTime()) / 10;
        updater.catchUp(
                leaders.partOf(deadlineNanos, 2),
                ReplyCallbackFactory.onDone(
                        bounded, state -> search(state, accepts).run(accepts, endNanos, bounded::done)));
    }

    /**
     * Creates a search for message gaps between the groups in the given state of the group catalogue. A gap is a
     * disagreement between a sender and a recipient about which messages have been delivered.
     *
     * @param ofAll whether to also check groups that were never restored. A change to the application's code can cause
     *     a gap between such groups too.
     */
    private MessageGapFinder search(GroupCatalogueState state, boolean ofAll) {
        boolean sends = hasEffects.getAsBoolean();
        boolean anyMayHaveGap =
                ofAll || allRestored || !state.deletions().inDoubt().isEmpty();
        return new MessageGapFinder(leaders, state, group -> sends && (anyMayHaveGap || group.isRestored()));
    }

    /**
     * Schedules searches for message gaps if a group has just been restored. Called on the root group's worker with
     * each state of the group catalogue.
     */
    public void onState(GroupCatalogueState state) {
        GroupCatalogueState before = Objects.requireNonNullElse(followed, GroupCatalogueState.EMPTY);
        if ((followed == null && allRestored)
                || state.groups().changedSince(before.groups()).stream()
                        .anyMatch(name -> isNewlyRestored(before.group(name), state.group(name)))) {
            searchesLeft = CLEAN_SEARCHES;
            pause = 1;
            searchLater(++generation);
        }
        followed = state;
    }

    private static boolean isNewlyRestored(@Nullable GroupMetadata old, @Nullable GroupMetadata group) {
        return group != null && group.isRestored() && (old == null || old.clusterId() != group.clusterId());
    }

    private void searchLater(long own) {
        updater.schedule(() -> searchIfLeading(own), pause * updater.timing().electionNanos());
        pause = Math.min(2 * pause, MAX_PAUSE_ELECTION_TIMEOUTS);
    }

    /**
     * Searches for message gaps if this host leads the root group, and schedules another search while any gap exists.
     * The search must be repeated because a gap is remembered only by the sending group's current leader. If that
     * leader changes, the new leader learns of the gap from the next search.
     */
    private void searchIfLeading(long own) {
        if (own != generation) {
            return;
        }
        if (!leads.getAsBoolean()) {
            searchLater(own);
            return;
        }
        search(updater.state(), false).run(false, updater.timing().nanoTime() + TimeUnit.MINUTES.toNanos(1), report -> {
            if (own == generation
                    && (!report.gaps().isEmpty() || !report.problems().isEmpty() || --searchesLeft > 0)) {
                searchLater(own);
            }
        });
    }
}
