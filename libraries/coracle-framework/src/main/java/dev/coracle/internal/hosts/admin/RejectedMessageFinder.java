package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.requests.effects.EffectQueryTask;
import dev.coracle.internal.state.effects.MessagePayload;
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
 * once, on the root group's worker thread.
 */
final class RejectedMessageFinder {
    private final GroupLeaderTaskSender leaders;
    private final GroupCatalogueState catalogue;
    private final Set<String> recipients = new TreeSet<>();

    /**
     * For each recipient group, the number of messages that it has refused but not yet returned to the sender.
     * Recipients with no such messages are omitted.
     */
    final Map<String, Long> pending = new TreeMap<>();

    final Set<String> silent = new TreeSet<>();

    RejectedMessageFinder(GroupLeaderTaskSender leaders, GroupCatalogueState catalogue) {
        this.leaders = leaders;
        this.catalogue = catalogue;
    }

    /**
     * Runs the search, and then runs {@code next}. First asks each sender which groups it has sent messages to. Then
     * asks each of those groups how many refused messages it has yet to return.
     *
     * @param senders the shards of one set, or a single group
     */
    void run(List<GroupMetadata> senders, long deadlineNanos, Runnable next) {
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
                .map(group -> request(group, EffectQueryTask.returnsTo(sender), count -> {
                    if (count > 0) {
                        pending.put(group.name(), count);
                    }
                }))
                .toList();
    }

    private <T> GroupLeaderTaskSender.Request<T> request(
            GroupMetadata group, EffectQueryTask<T> task, Consumer<T> onAnswer) {
        return new GroupLeaderTaskSender.Request<>(group, task, onAnswer, failure -> silent.add(group.name()));
    }

    /**
     * Describes the messages that recipients have refused but not yet returned to their senders. These messages would
     * be lost if the senders were deleted now. Returns the empty string if there are none.
     */
    String describeLoss() {
        List<String> parts = new ArrayList<>();
        pending.forEach(
                (group, count) -> parts.add(group + " had refused messages and not returned them yet: " + count));
        if (!silent.isEmpty()) {
            parts.add(silent + " did not report whether they had refused messages");
        }
        return MessagePayload.shortened(String.join("; ", parts));
    }
}
