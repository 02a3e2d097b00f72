package dev.coracle.internal.hosts.admin;

import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.hosts.admin.GroupLeaderTaskSender.Request;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.requests.effects.EffectQueryTask;
import dev.coracle.internal.requests.effects.OutboxAdminTask;
import dev.coracle.internal.requests.retry.LeaderTask;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Waits until senders have logged the acknowledgements of all messages that a closed group or shard set has applied. Its
 * deletion would otherwise return those messages too. An instance is used once, on the root group's worker thread.
 *
 * <p>A closed group that does not respond is not waited for, because a broken group must remain deletable. See
 * {@link #hasHeardAll}.
 */
final class MessageAckAwaiter {
    private final GroupCatalogueUpdater updater;
    private final GroupLeaderTaskSender leaders;
    private final long endNanos;

    /** The last message that each closed group has applied, by the sender's identity and the closed group's name. */
    private final Map<Long, Map<String, EffectId>> applied = new HashMap<>();

    /** The other groups that may still have an applied message in their outboxes. */
    private final Set<String> senders = new TreeSet<>();

    /** The identities of those groups that have responded, by name. */
    private final Map<String, Long> identities = new HashMap<>();

    /** The number of closed groups that have not responded to all queries. */
    private int unanswered;

    MessageAckAwaiter(GroupCatalogueUpdater updater, GroupLeaderTaskSender leaders, long endNanos) {
        this.updater = updater;
        this.leaders = leaders;
        this.endNanos = endNanos;
    }

    /** Passes {@code next} the names of the groups that the wait has ended without. */
    void run(List<GroupMetadata> closed, Consumer<Set<String>> next) {
        List<Request<List<String>>> peers = new ArrayList<>();
        unanswered = closed.size();
        leaders.sendAll(
                closed.stream()
                        .map(group -> request(group, EffectQueryTask.positionsOf(group.name()), known -> {
                            identities.put(group.name(), known.identity());
                            known.received()
                                    .forEach(
                                            (sender, last) -> applied.computeIfAbsent(sender, absent -> new TreeMap<>())
                                                    .put(group.name(), last));
                            if (known.received().isEmpty()) {
                                unanswered--;
                            } else {
                                peers.add(request(group, EffectQueryTask.peers(), names -> addSenders(group, names)));
                            }
                        }))
                        .toList(),
                endNanos,
                () -> leaders.sendAll(peers, endNanos, () -> poll(next)));
    }

    /** Returns whether every closed group has reported its senders and the messages that it has applied. */
    boolean hasHeardAll() {
        return unanswered == 0;
    }

    private void addSenders(GroupMetadata recipient, List<String> names) {
        unanswered--;
        names.stream()
                .filter(name -> !name.equals(GroupNames.setOf(recipient.name())))
                .flatMap(name -> updater.state().all(name).stream())
                .forEach(group -> senders.add(group.name()));
    }

    private void poll(Consumer<Set<String>> next) {
        senders.removeIf(name -> updater.state().group(name) == null);
        leaders.sendAll(
                senders.stream()
                        .filter(name -> !identities.containsKey(name))
                        .map(name -> request(
                                updater.state().require(name),
                                EffectQueryTask.positionsOf(name),
                                known -> identities.put(name, known.identity())))
                        .toList(),
                endNanos,
                () -> leaders.sendAll(statusRequests(), endNanos, () -> {
                    if (senders.isEmpty() || endNanos - updater.timing().nanoTime() <= 0) {
                        next.accept(senders);
                    } else {
                        updater.schedule(() -> poll(next), updater.timing().tickNanos());
                    }
                }));
    }

    /** Rules out the groups that have sent no applied message, and returns requests for the others' outboxes. */
    private List<Request<EffectsStatus>> statusRequests() {
        boolean knowsAllSenders = Set.copyOf(identities.values()).containsAll(applied.keySet());
        List<Request<EffectsStatus>> requests = new ArrayList<>();
        for (String name : List.copyOf(senders)) {
            GroupMetadata group = updater.state().group(name);
            Long identity = identities.get(name);
            Map<String, EffectId> last = identity == null ? null : applied.get(identity);
            if (group != null && last != null) {
                requests.add(request(group, OutboxAdminTask.of(OutboxAdminTask.Action.STATUS, "", 0), status -> {
                    if (status.backlogs().stream().noneMatch(backlog -> isApplied(backlog, last))) {
                        senders.remove(name);
                    }
                }));
            } else if (identity != null || knowsAllSenders) {
                senders.remove(name);
            }
        }
        return requests;
    }

    private static boolean isApplied(EffectsStatus.Backlog backlog, Map<String, EffectId> last) {
        return backlog.kind() == EffectsStatus.Kind.MESSAGES
                && !backlog.oldest().isAfter(last.getOrDefault(backlog.name(), EffectId.NONE));
    }

    private static <T> Request<T> request(GroupMetadata group, LeaderTask<T> task, Consumer<T> onAnswer) {
        return new Request<>(group, task, onAnswer, failure -> {});
    }
}
