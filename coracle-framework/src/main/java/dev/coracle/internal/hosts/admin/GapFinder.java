package dev.coracle.internal.hosts.admin;

import dev.coracle.effects.GapReport;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.hosts.root.CatalogueEditor;
import dev.coracle.node.Reply;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Runs a {@link GapSearch} on request, and by itself on the hosts' leader after a restore or a recovery, until no gap is left. */
public final class GapFinder {
    /** A second search finds what was still on its way during the first. */
    private static final int CLEAN_SEARCHES = 2;

    private static final int MAX_PAUSE_ELECTION_TIMEOUTS = 16;

    private final CatalogueEditor editor;
    private final LeaderRequests leaders;
    private final BooleanSupplier hasEffects;
    private final BooleanSupplier leads;

    /** Whether the hosts themselves stem from backups, which need not be of one moment. */
    private final boolean allRestored;

    // Confined to the root group's worker.
    private @Nullable CatalogueState followed;
    private int searchesLeft;
    private int pause;

    /** Counts the restores. A search or a pause from before the last one has no successor. */
    private long generation;

    GapFinder(
            CatalogueEditor editor,
            LeaderRequests leaders,
            BooleanSupplier hasEffects,
            BooleanSupplier leads,
            boolean allRestored) {
        this.editor = editor;
        this.leaders = leaders;
        this.hasEffects = hasEffects;
        this.leads = leads;
        this.allRestored = allRestored;
    }

    /** Thread-safe. */
    public void find(boolean accepts, long deadlineNanos, Reply<GapReport> reply) {
        Reply<GapReport> bounded = editor.bounded(deadlineNanos, reply);
        long endNanos = deadlineNanos - (deadlineNanos - editor.timing().nanoTime()) / 10;
        editor.catchUp(
                leaders.partOf(deadlineNanos, 2),
                Replies.onDone(bounded, state -> search(state, accepts).run(accepts, endNanos, bounded::done)));
    }

    /** @param ofAll whether to compare groups that were not restored too, between which a changed rule can leave a gap */
    private GapSearch search(CatalogueState state, boolean ofAll) {
        boolean sends = hasEffects.getAsBoolean();
        return new GapSearch(leaders, state, row -> sends && (ofAll || allRestored || row.isRestored()));
    }

    /** Called on the root group's worker with each state that the host follows. */
    public void onState(CatalogueState state) {
        CatalogueState before = Objects.requireNonNullElse(followed, CatalogueState.EMPTY);
        if ((followed == null && allRestored)
                || state.groups().changedSince(before.groups()).stream()
                        .anyMatch(name -> isNewlyRestored(before.group(name), state.group(name)))) {
            searchesLeft = CLEAN_SEARCHES;
            pause = 1;
            searchLater(++generation);
        }
        followed = state;
    }

    private static boolean isNewlyRestored(@Nullable GroupRow old, @Nullable GroupRow row) {
        return row != null && row.isRestored() && (old == null || old.clusterId() != row.clusterId());
    }

    private void searchLater(long own) {
        editor.schedule(() -> searchIfLeading(own), pause * editor.timing().electionNanos());
        pause = Math.min(2 * pause, MAX_PAUSE_ELECTION_TIMEOUTS);
    }

    /** A gap is searched again and again, since its sender's next leader does not know it. */
    private void searchIfLeading(long own) {
        if (own != generation) {
            return;
        }
        if (!leads.getAsBoolean()) {
            searchLater(own);
            return;
        }
        search(editor.state(), false).run(false, editor.timing().nanoTime() + TimeUnit.MINUTES.toNanos(1), report -> {
            if (own == generation
                    && (!report.gaps().isEmpty() || !report.problems().isEmpty() || --searchesLeft > 0)) {
                searchLater(own);
            }
        });
    }
}
