package dev.coracle.internal.hosts.admin;

import dev.coracle.DeletionReport;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.state.effects.MessagePayload;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes groups from the cluster's metadata. Each host then stops and drops its replicas when it sees the change. */
public final class GroupDeleter {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final GroupCatalogueUpdater updater;
    private final GroupLeaderTaskSender leaders;
    private final BooleanSupplier hasEffects;
    private final BooleanSupplier isAtLevel11;

    /**
     * Creates a deleter.
     *
     * @param hasEffects tells whether any group in this cluster may have pending effects
     * @param isAtLevel11 tells whether the hosts require level 11, so that all senders respect a deletion in doubt
     */
    GroupDeleter(
            GroupCatalogueUpdater updater,
            GroupLeaderTaskSender leaders,
            BooleanSupplier hasEffects,
            BooleanSupplier isAtLevel11) {
        this.isAtLevel11 = isAtLevel11;
        this.updater = updater;
        this.leaders = leaders;
        this.hasEffects = hasEffects;
    }

    /**
     * Waits for a group to deliver its pending effects, and then deletes the group. Completes {@code reply} once the
     * group's replicas have stopped, without waiting for unreachable hosts.
     *
     * @param keepsUndelivered whether to fail rather than discard events or messages that are known to be pending
     */
    public void delete(String name, boolean keepsUndelivered, long deadlineNanos, Reply<DeletionReport> reply) {
        Request request = new Request(name, keepsUndelivered, deadlineNanos, updater.bounded(deadlineNanos, reply));
        if (hasEffects.getAsBoolean()) {
            request.checkAndDrain();
        } else {
            request.log();
        }
    }

    private final class Request {
        private final String name;
        private final boolean keepsUndelivered;
        private final long patienceNanos;
        private final long deadlineNanos;
        private final Reply<DeletionReport> reply;
        private GroupOutboxDrainer drain;

        /**
         * The ID of the group to delete, or 0 until its name has been looked up. Remembering the ID protects a newer
         * group with the same name from deletion.
         */
        private long id;

        private List<Long> silent = List.of();

        Request(String name, boolean keepsUndelivered, long deadlineNanos, Reply<DeletionReport> reply) {
            this.keepsUndelivered = keepsUndelivered;
            this.deadlineNanos = deadlineNanos;
            drain = new GroupOutboxDrainer(updater, leaders, List.of(), deadlineNanos);
            this.name = name;
            this.reply = reply;
            patienceNanos = deadlineNanos - (deadlineNanos - updater.timing().nanoTime()) / 10;
        }

        /**
         * Checks that the deletion is allowed. If it is, makes the groups refuse new commands, and waits for them to
         * deliver their pending effects.
         */
        void checkAndDrain() {
            updater.change(
                    deadlineNanos,
                    (state, answers) -> {
                        var unused = decide(state, answers);
                        return null;
                    },
                    ReplyCallbackFactory.onDone(reply, state -> {
                        if (id == 0) {
                            awaitStops(updater.timing().tickNanos() / 50);
                            return;
                        }
                        drain = new GroupOutboxDrainer(updater, leaders, state.all(name), deadlineNanos);
                        drain.run(keepsUndelivered, reply, this::log);
                    }));
        }

        void log() {
            updater.change(
                    deadlineNanos,
                    this::decide,
                    ReplyCallbackFactory.of(
                            state -> {
                                GroupMetadata first = state.first(name);
                                if (first != null && first.id() == id) {
                                    // The command was cancelled, so the group may have applied further messages.
                                    checkAndDrain();
                                    return;
                                }
                                warnOfDrops();
                                awaitStops(updater.timing().tickNanos() / 50);
                            },
                            failure -> updater.schedule(() -> onFailure(failure), 0)));
        }

        private void onFailure(Failure failure) {
            if (failure.certainty() == Failure.Certainty.UNKNOWN) {
                failInDoubt(failure.kind(), failure.text());
            } else {
                drain.undo(() -> reply.failed(failure));
            }
        }

        /**
         * Fails the deletion with an unknown outcome, and lists the undelivered events, messages and timers in the
         * error message. They are listed now because a retry may find the group already gone, and could no longer
         * report them.
         */
        private void failInDoubt(Failure.Kind kind, String text) {
            List<String> losses = drain.report(true).lines();
            reply.failed(ReplyCallbackFactory.failure(
                    kind,
                    losses.isEmpty()
                            ? text
                            : text + ". If it is deleted: " + MessagePayload.shortened(String.join("; ", losses))));
        }

        private void warnOfDrops() {
            drain.report(true).lines().forEach(line -> LOG.warn("deleted {}", line));
        }

        @Nullable
        GroupCatalogueCommand decide(GroupCatalogueState state, HostZonesAndCapacities answers) {
            if (GroupNames.isGroup(name) && !GroupNames.setOf(name).equals(name)) {
                throw new IllegalArgumentException(
                        "name: \"" + name + "\" is a shard, and only its whole set can be deleted");
            }
            silent = answers.silent();
            GroupMetadata first = state.first(GroupNames.require("name", name));
            if (first == null || (id != 0 && first.id() != id)) {
                return null;
            }
            Set<Long> declarers = answers.declarers(name).keySet();
            if (!declarers.isEmpty()) {
                throw new IllegalArgumentException("\"" + name + "\" is declared by the hosts " + declarers
                        + ". Remove it from their configuration and restart them, and then delete it");
            }
            if (!first.created() && !silent.isEmpty()) {
                throw new IllegalArgumentException("\"" + name + "\" was declared, and the hosts " + silent
                        + " have not reported whether they still declare it. Start, upgrade or remove them");
            }
            id = first.id();
            drain.compareWith(state);
            boolean inDoubt = drain.isInDoubt() && isAtLevel11.getAsBoolean();
            if (inDoubt) {
                drain.reportDoubt();
            }
            long clusterIdSum =
                    !inDoubt && isAtLevel11.getAsBoolean() ? GroupCatalogueCommand.Delete.clusterIdSum(state, name) : 0;
            var delete = new GroupCatalogueCommand.Delete(
                    name, id, first.created(), inDoubt, inDoubt ? 0 : drain.epoch(), clusterIdSum);
            return delete.isCancelledIn(state) ? null : delete;
        }

        /**
         * Waits until the hosts have stopped the group's replicas. Skips unreachable hosts, so that a group without a
         * majority can be deleted too.
         */
        void awaitStops(long delayNanos) {
            List<Long> awaited = updater.state().deletions().awaited(name);
            if (silent.containsAll(awaited)) {
                reply.done(drain.report(id != 0));
            } else if (updater.timing().nanoTime() - patienceNanos >= 0) {
                failInDoubt(
                        Failure.Kind.TIMED_OUT,
                        "the deletion is recorded, but the hosts " + awaited
                                + " have not stopped their replicas yet; a state machine may hang. Retry the request");
            } else {
                updater.schedule(
                        () -> awaitStops(
                                Math.min(2 * delayNanos, updater.timing().tickNanos())),
                        delayNanos);
            }
        }
    }
}
