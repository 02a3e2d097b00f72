package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.Progress;
import dev.coracle.entities.internal.format.Progress.Suspicion;
import dev.coracle.entities.internal.work.BatchDraft;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The classes of commands whose jobs have ended leaders of this shard or of its {@link Neighbours}, during one batch. */
final class SuspectedClasses {
    private static final long SECOND = 1000;
    private static final long MINUTE = 60 * SECOND;

    /** Long enough for each of five replicas to have its time for risks. */
    private static final long PERIOD_MILLIS = 10 * SECOND;

    /**
     * Times since the end of a leader.
     *
     * @param pauseMillis until then no job of the class runs
     * @param patienceMillis until then all replicas must respond, and later a majority
     * @param expiryMillis then the class is no longer suspected
     */
    private record Stage(long pauseMillis, long patienceMillis, long expiryMillis) {}

    /** By the number of ended leaders. The first may have been an ordinary failover. */
    private static final List<Stage> STAGES = List.of(
            new Stage(SECOND, MINUTE, 5 * MINUTE),
            new Stage(MINUTE, 10 * MINUTE, 15 * MINUTE),
            new Stage(5 * MINUTE, 10 * MINUTE, 15 * MINUTE));

    private final List<Suspicion> own;
    private final List<Progress> neighbours;
    private final long nowMillis;

    SuspectedClasses(BatchDraft batch, List<Progress> neighbours) {
        this.neighbours = neighbours;
        own = batch.suspicions;
        nowMillis = batch.nowMillis;
        own.removeIf(this::hasExpired);
    }

    /** The suspicion against a job's class whose pause ends last. */
    @Nullable
    Suspicion against(Job job) {
        if (own.isEmpty() && neighbours.isEmpty()) {
            return null;
        }
        return all().filter(each -> each.commandClass().equals(job.commandClass()))
                .max(Comparator.comparingLong(SuspectedClasses::endOfPause))
                .orElse(null);
    }

    /**
     * When a class may be tried. Those whose pauses have ended get periods in rotation. Otherwise a harmless class that another shard was running
     * when the host ended would be tried together with the harmful one, and be blamed each time.
     */
    long nextTryMillis(Suspicion suspicion) {
        if (endOfPause(suspicion) > nowMillis) {
            return endOfPause(suspicion);
        }
        Map<String, Long> pauses =
                all().collect(Collectors.toMap(Suspicion::commandClass, SuspectedClasses::endOfPause, Math::max));
        pauses.values().removeIf(end -> end > nowMillis);
        int place = pauses.keySet().stream().sorted().toList().indexOf(suspicion.commandClass());
        long period = nowMillis / PERIOD_MILLIS;
        return (period + Math.floorMod(place - period, pauses.size())) * PERIOD_MILLIS;
    }

    private Stream<Suspicion> all() {
        return Stream.concat(own.stream(), neighbours.stream().flatMap(other -> other.suspicions().stream()))
                .filter(each -> !hasExpired(each));
    }

    /** Whether a neighbour's job of the same class should have returned by now. Its next leader may not be elected yet. */
    boolean isUnfinishedElsewhere(Job job) {
        return neighbours.stream()
                .flatMap(other -> Stream.ofNullable(other.mark()))
                .map(Progress.Mark::ifUnfinished)
                .anyMatch(each -> ageOf(each) > SECOND
                        && ageOf(each) < 2 * MINUTE
                        && each.commandClass().equals(job.commandClass()));
    }

    /** Counted before the run, so that one lost host counts once, however many shards it has led. */
    Suspicion ifUnfinished(Job job) {
        Suspicion known = against(job);
        return new Suspicion(
                job.commandClass(),
                1 + Math.max(job.endedLeaders(), known == null ? 0 : known.endedLeaders()),
                nowMillis);
    }

    void add(Suspicion marked) {
        clear(marked.commandClass());
        own.add(new Suspicion(marked.commandClass(), marked.endedLeaders(), nowMillis));
    }

    void clear(String commandClass) {
        own.removeIf(each -> each.commandClass().equals(commandClass));
    }

    /** A host that is lost for long must not stop a job for good, unless that job itself keeps ending leaders. */
    boolean needsAllReplicas(Job job) {
        Suspicion known = against(job);
        return job.endedLeaders() >= STAGES.size() || (known != null && ageOf(known) < stageOf(known).patienceMillis);
    }

    private static long endOfPause(Suspicion suspicion) {
        return suspicion.timeMillis() + stageOf(suspicion).pauseMillis;
    }

    /** The clocks may have been set back. */
    private boolean hasExpired(Suspicion suspicion) {
        return Math.abs(ageOf(suspicion)) >= stageOf(suspicion).expiryMillis;
    }

    private long ageOf(Suspicion suspicion) {
        return nowMillis - suspicion.timeMillis();
    }

    private static Stage stageOf(Suspicion suspicion) {
        return STAGES.get(Math.min(suspicion.endedLeaders(), STAGES.size()) - 1);
    }
}
