package dev.coracle.internal.hosts.members;

import dev.coracle.World;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.Catalogue;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueCommand.Dropped;
import dev.coracle.internal.catalogue.CatalogueCommand.Settle;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.command.ProposeTask;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.NativeFormat;
import dev.coracle.node.Reply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Reports removed replicas, completed moves, and stopped replicas of deleted groups to the catalogue. It batches the
 * reports of all groups, with one command in flight at a time.
 */
public final class ChangeReports {
    private final Route root;
    private final World.Worker worker;
    private final Timing timing;

    // The uncommitted reports: keys for groups that run on every voter, reports for assigned groups. Used only on the
    // worker.
    private final Set<Long> keys = new TreeSet<>();
    private final Set<Settle.Report> reports = new LinkedHashSet<>();
    private final Set<Dropped.Stop> drops = new LinkedHashSet<>();

    private boolean sending;

    public ChangeReports(Route root, World.Worker worker, Timing timing) {
        this.root = root;
        this.worker = worker;
        this.timing = timing;
    }

    /**
     * Reports the removals and the move that a leader's plan shows as complete, and retries until the report is
     * committed. Thread-safe.
     */
    void add(GroupRow row, MemberPlan plan) {
        if (plan.removedKeys().isEmpty() && !plan.hasArrived()) {
            return;
        }
        worker.execute(() -> {
            if (row.assignment() == null) {
                keys.addAll(plan.removedKeys());
            } else {
                plan.removedKeys().forEach(key -> reports.add(new Settle.Report(row.name(), key, true)));
            }
            if (plan.hasArrived()) {
                reports.add(new Settle.Report(
                        row.name(),
                        Objects.requireNonNull(row.replicaOn(row.target())).key(),
                        false));
            }
            if (!sending) {
                sendNext();
            }
        });
    }

    /**
     * Reports that a replica of a deleted group has stopped, and retries until the report is committed. Thread-safe.
     */
    public void add(Dropped.Stop drop) {
        worker.execute(() -> {
            drops.add(drop);
            if (!sending) {
                sendNext();
            }
        });
    }

    private void sendNext() {
        sending = !keys.isEmpty() || !reports.isEmpty() || !drops.isEmpty();
        if (!keys.isEmpty()) {
            send(keys, CatalogueCommand.Forget::new);
        } else if (!reports.isEmpty()) {
            send(reports, Settle::new);
        } else if (!drops.isEmpty()) {
            send(drops, Dropped::new);
        }
    }

    private <T> void send(Set<T> pending, Function<List<T>, CatalogueCommand> command) {
        List<T> sent = List.copyOf(pending);
        byte[] data = NativeFormat.INSTANCE.wrap(CatalogueCommand.CODEC.encode(command.apply(sent)));
        Reply<String> reply = Replies.of(
                result -> worker.execute(() -> {
                    sent.forEach(pending::remove);
                    sendNext();
                }),
                failure -> worker.schedule(this::sendNext, timing.tickNanos()));
        new Attempt<>(root, new ProposeTask<>(data, Catalogue.RESULTS), timing.requestDeadlineNanos(), reply).begin();
    }
}
