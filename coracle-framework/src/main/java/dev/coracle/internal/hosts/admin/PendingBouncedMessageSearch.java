package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.catalogue.CatalogueGroupRecord;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.effects.leader.EffectQueryTask;
import dev.coracle.internal.effects.state.MessagePayload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds the messages of a group or shard set that recipients have refused but not yet returned. An instance is used
 * once, on the root group's worker.
 */
final class PendingBouncedMessageSearch {
    private final GroupLeaderTaskSender leaders;
    private final CatalogueState catalogue;
    private final Set<String> recipients = new TreeSet<>();

    /** The number of unreturned messages, for each recipient that has any. */
    final Map<String, Long> pending = new TreeMap<>();

    final Set<String> silent = new TreeSet<>();

    PendingBouncedMessageSearch(GroupLeaderTaskSender leaders, CatalogueState catalogue) {
        this.leaders = leaders;
        this.catalogue = catalogue;
    }

    /**
     * Asks the senders for their recipients and the recipients for their counts, and then runs {@code next}.
     *
     * @param senders the shards of one set, or a single group
     */
    void run(List<CatalogueGroupRecord> senders, long deadlineNanos, Runnable next) {
        leaders.sendAll(
                senders.stream()
                        .map(sender -> request(
                                sender,
                                EffectQueryTask.positionsOf(sender.name()),
                                known -> recipients.addAll(known.delivered().keySet())))
                        .toList(),
                leaders.partOf(deadlineNanos, 2),
                () -> leaders.sendAll(
                        senders.isEmpty()
                                ? List.of()
                                : counts(GroupNames.setOf(senders.get(0).name())),
                        deadlineNanos,
                        next));
    }

    private List<GroupLeaderTaskSender.Request<Long>> counts(String sender) {
        return recipients.stream()
                .filter(name -> !GroupNames.setOf(name).equals(sender))
                .flatMap(name -> Stream.ofNullable(catalogue.group(name)))
                .map(row -> request(row, EffectQueryTask.returnsTo(sender), count -> {
                    if (count > 0) {
                        pending.put(row.name(), count);
                    }
                }))
                .toList();
    }

    private <T> GroupLeaderTaskSender.Request<T> request(
            CatalogueGroupRecord group, EffectQueryTask<T> task, Consumer<T> onAnswer) {
        return new GroupLeaderTaskSender.Request<>(group, task, onAnswer, failure -> silent.add(group.name()));
    }

    /**
     * Describes the returned messages that would be lost if the senders were deleted, or returns the empty string if
     * there are none.
     */
    String describeLoss() {
        List<String> parts = new ArrayList<>();
        pending.forEach(
                (group, count) -> parts.add(group + " had refused messages and not returned them yet: " + count));
        if (!silent.isEmpty()) {
            parts.add(silent + " did not tell whether they had refused messages");
        }
        return MessagePayload.shortened(String.join("; ", parts));
    }
}
