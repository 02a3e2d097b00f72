package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Progress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The marks and suspicions that one host's replicas of a type have applied. Without them each shard would lose leaders to the same bug. They only
 * delay jobs, and they expire, so an outdated replica does no lasting harm. Thread-safe.
 */
public final class Neighbours {
    private final Map<String, Progress> byGroup = new ConcurrentSkipListMap<>();

    public void note(String group, Progress progress) {
        if (progress.mark() == null && progress.suspicions().isEmpty()) {
            byGroup.remove(group);
        } else {
            byGroup.put(group, progress);
        }
    }

    List<Progress> of(String group) {
        return byGroup.isEmpty()
                ? List.of()
                : byGroup.entrySet().stream()
                        .filter(each -> !each.getKey().equals(group))
                        .map(Map.Entry::getValue)
                        .toList();
    }
}
