package dev.coracle.internal.hosts.members;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Dropped;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Settle;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.requests.command.ProposeTask;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.node.Reply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Reports removed replicas, completed moves, and stopped replicas of deleted groups to the cluster's catalogue of
 * groups. It batches the reports of all groups, with one command in flight at a time.
 */
public final class ReplicaChangeReporter {
    private final LeaderRequestRouter root;
    private final World.Worker worker;
    private final MemberTiming timing;

    // The next three sets hold the reports that have not been committed to the cluster's metadata yet, and are used
    // only on the worker thread. "keys" identifies the removed replicas of groups that run on every voting host.
    // "reports" holds the removals and moves of all other groups.
    private final Set<Long> keys = new TreeSet<>();
    private final Set<Settle.Report> reports = new LinkedHashSet<>();
    private final Set<Dropped.Stop> drops = new LinkedHashSet<>();

    private boolean sending;

    public ReplicaChangeReporter(LeaderRequestRouter root, World.Worker worker, MemberTiming timing) {
        this.root = root;
        this.worker = worker;
        this.timing = timing;
    }

    /**
     * Tells the cluster's catalogue of groups which membership changes of a group are complete according to
     * {@code plan}. These can be removals of replicas, and the move of a replica to another host. Retries until the
     * report is committed. Thread-safe.
     */
    void add(GroupMetadata group, MembershipChangePlan plan) {
        if (plan.removedKeys().isEmpty() && !plan.hasArrived()) {
            return;
        }
        worker.execute(() -> {
            if (group.assignment() == null) {
                keys.addAll(plan.removedKeys());
            } else {
                plan.removedKeys().forEach(key -> reports.add(new Settle.Report(group.name(), key, true)));
            }
            if (plan.hasArrived()) {
                reports.add(new Settle.Report(
                        group.name(),
                        Objects.requireNonNull(group.replicaOn(group.target())).key(),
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
            send(keys, GroupCatalogueCommand.Forget::new);
        } else if (!reports.isEmpty()) {
            send(reports, Settle::new);
        } else if (!drops.isEmpty()) {
            send(drops, Dropped::new);
        }
    }

    private <T> void send(Set<T> pending, Function<List<T>, GroupCatalogueCommand> command) {
        List<T> sent = List.copyOf(pending);
        byte[] data = CoracleLogFormat.INSTANCE.wrap(GroupCatalogueCommand.CODEC.encode(command.apply(sent)));
        Reply<String> reply = ReplyCallbackFactory.of(
                result -> worker.execute(() -> {
                    sent.forEach(pending::remove);
                    sendNext();
                }),
                failure -> worker.schedule(this::sendNext, timing.tickNanos()));
        new RetryingRequest<>(
                        root, new ProposeTask<>(data, GroupCatalogue.RESULTS), timing.requestDeadlineNanos(), reply)
                .begin();
    }
}
