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
 * Coordinates how one host's shards of an entity type handle poison jobs, which are timers or messages that crash the
 * leader. The shards honor each other's automatic pauses, so that one bug does not crash the leaders of every shard.
 * They also retry suspected jobs one at a time, because a crash is blamed on every job that is running on the host.
 * Thread-safe.
 */
public final class PoisonJobCoordinator {
    /**
     * The age at which a crash marker, the record of a timer or message that a leader was about to run, indicates a
     * crash loop. After an ordinary failover, the next leader clears the marker sooner.
     */
    private static final long STALE_MILLIS = 5000;

    /**
     * For each shard with a timer or message that may have caused a crash, the time at which a leader first recorded
     * that it was about to run that item.
     */
    private final Map<String, Long> markedSince = new ConcurrentHashMap<>();

    private final Map<String, List<String>> pausedByGroup = new ConcurrentHashMap<>();
    private final AtomicReference<String> retryingGroup;

    /**
     * The time at which a shard on this host first looked for due timers and messages as a leader. It is used as an
     * approximation of the host's start time.
     */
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

    /**
     * Updates a shard's crash marker and automatically paused command classes from the metadata that its replica has
     * applied.
     */
    public void note(String group, Progress progress) {
        Progress.Mark mark = progress.mark();
        // Ignore a restored copy, which has no slash in its name. It must not affect the live shards.
        if (group.contains("/")) {
            List<String> paused = progress.suspicions().stream()
                    .filter(Progress.Suspicion::isAutomaticPause)
                    .map(Progress.Suspicion::commandClass)
                    .toList();
            pausedByGroup.compute(group, (key, before) -> paused.isEmpty() ? null : paused);
            if (progress.retries().timeMillis() != TimerAndMessageQueue.SUSPECT_MILLIS) {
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

    /**
     * Returns whether a timer or message that a leader began before this host started is still unfinished, which
     * indicates a crash loop.
     */
    boolean hasStaleMark(long nowMillis) {
        long limit = Math.min(firstTurnMillis.accumulateAndGet(nowMillis, Math::min), nowMillis - STALE_MILLIS);
        return markedSince.values().stream().anyMatch(since -> since < limit);
    }

    /**
     * Returns whether a group may now retry a timer or message that is suspected of causing a crash. Only one group may
     * do so at a time. A group that has waited too long takes over from the current one, which may be hanging.
     */
    boolean tryBeginRetry(String group, boolean isOverdue) {
        return retryingGroup
                .updateAndGet(holder -> holder.isEmpty() || isOverdue ? group : holder)
                .equals(group);
    }
}
