package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.ShardCountersAndCursors;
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
public final class CrossShardPoisonJobTracker {
    /**
     * The age beyond which a crash marker shows that leaders are crashing repeatedly. A leader logs a crash marker just
     * before it runs a timer or message that may crash it. After an ordinary failover, the next leader clears the
     * marker before it reaches this age.
     */
    private static final long STALE_MILLIS = 5000;

    /**
     * The time of each shard's crash marker, by group name. A leader logs a crash marker just before it runs a timer or
     * message that may have crashed an earlier leader. Shards without a marker have no entry.
     */
    private final Map<String, Long> markedSince = new ConcurrentHashMap<>();

    private final Map<String, List<String>> pausedByGroup = new ConcurrentHashMap<>();
    private final AtomicReference<String> retryingGroup;

    /**
     * The time at which a shard on this host first looked for due timers and messages as a leader. It is used as an
     * approximation of the host's start time.
     */
    private final AtomicLong firstTurnMillis = new AtomicLong(Long.MAX_VALUE);

    public CrossShardPoisonJobTracker() {
        this(new AtomicReference<>(""));
    }

    /**
     * Creates the tracker for one entity type.
     *
     * @param retryingGroup holds the name of the group that is currently retrying a timer or message that is suspected
     *     of causing crashes, or the empty string if there is none. The trackers of several entity types may share this
     *     reference
     */
    public CrossShardPoisonJobTracker(AtomicReference<String> retryingGroup) {
        this.retryingGroup = retryingGroup;
    }

    /**
     * Updates this tracker from a shard's replicated metadata. Records which command classes the shard has paused
     * automatically. Also records whether a leader has started, but not finished, a timer or message that is suspected
     * of causing crashes.
     */
    public void note(String group, ShardCountersAndCursors progress) {
        ShardCountersAndCursors.Mark mark = progress.mark();
        // Consider only shards, whose group names have the form "set/index". A name without a slash belongs to a copy
        // that was restored from a backup, and such a copy must not affect the live shards.
        if (group.contains("/")) {
            List<String> paused = progress.suspicions().stream()
                    .filter(ShardCountersAndCursors.Suspicion::isAutomaticPause)
                    .map(ShardCountersAndCursors.Suspicion::commandClass)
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

    /**
     * Returns the names of the command classes that have been paused automatically in the given shard, or in any other
     * shard of the same shard set.
     */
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
     * Returns whether the leaders appear to be in a crash loop. That is assumed if a leader started a timer or message
     * before this host started, and that timer or message has still not finished.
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
