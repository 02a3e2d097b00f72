package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Progress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/**
 * Coordinates the handling of poison jobs among one host's replicas of an entity type. They honor each other's
 * automatic pauses, so that a bug does not crash leaders in every shard. They also retry suspected jobs one at a time,
 * because a crash is blamed on every job that is running on the host. Thread-safe.
 */
public final class PoisonJobCoordinator {
    /** The age at which a crash marker counts as stale. An ordinary failover resolves a marker sooner. */
    private static final long STALE_MILLIS = 5000;

    /** For each shard that has a crash marker or a suspected job, the time at which that job was first marked. */
    private final Map<String, Long> markedSince = new ConcurrentHashMap<>();

    private final Map<String, List<String>> pausedByGroup = new ConcurrentHashMap<>();
    private final AtomicReference<String> retryingGroup;

    /** When a shard on this host first looked for jobs as a leader. It approximates the start of the host. */
    private final AtomicLong firstTurnMillis = new AtomicLong(Long.MAX_VALUE);

    public PoisonJobCoordinator() {
        this(new AtomicReference<>(""));
    }

    /**
     * Creates the shared state for one entity type.
     *
     * @param retryingGroup the group that is retrying a suspected job, or the empty string; may be shared among types
     */
    public PoisonJobCoordinator(AtomicReference<String> retryingGroup) {
        this.retryingGroup = retryingGroup;
    }

    /** Records the progress that a replica has applied. */
    public void note(String group, Progress progress) {
        Progress.Mark mark = progress.mark();
        // Ignore a restored copy, which has no slash in its name. It must not affect the live shards.
        if (group.contains("/")) {
            List<String> paused = progress.suspicions().stream()
                    .filter(Progress.Suspicion::isAutomaticPause)
                    .map(Progress.Suspicion::commandClass)
                    .toList();
            pausedByGroup.compute(group, (key, before) -> paused.isEmpty() ? null : paused);
            if (progress.retries().timeMillis() != JobQueue.SUSPECT_MILLIS) {
                markedSince.compute(
                        group,
                        (key, before) ->
                                mark == null ? null : mark.ifUnfinished().timeMillis());
            } else {
                markedSince.putIfAbsent(group, 0L);
            }
        }
        if (mark == null) {
            retryingGroup.updateAndGet(holder -> holder.equals(group) ? "" : holder);
        }
    }

    /** Returns the classes that are paused automatically in any shard of a group's set. */
    Set<String> pausedInSetOf(String group) {
        String prefix = group.substring(0, group.indexOf('/') + 1);
        return prefix.isEmpty() || pausedByGroup.isEmpty()
                ? Set.of()
                : pausedByGroup.entrySet().stream()
                        .filter(other -> other.getKey().startsWith(prefix))
                        .flatMap(other -> other.getValue().stream())
                        .collect(Collectors.toSet());
    }

    /** Returns true if a job that was marked before this host started is still unfinished, as in a crash loop. */
    boolean hasStaleMark(long nowMillis) {
        long limit = Math.min(firstTurnMillis.accumulateAndGet(nowMillis, Math::min), nowMillis - STALE_MILLIS);
        return markedSince.values().stream().anyMatch(since -> since < limit);
    }

    /**
     * Returns true if the group may retry a suspected job now. A group that has waited too long displaces the current
     * one, which may be hanging.
     */
    boolean tryBeginRetry(String group, boolean isOverdue) {
        return retryingGroup
                .updateAndGet(holder -> holder.isEmpty() || isOverdue ? group : holder)
                .equals(group);
    }
}
