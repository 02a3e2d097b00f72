package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.format.ShardCountersAndCursors.Suspicion;
import dev.coracle.entities.internal.schema.SchemaVersion;
import dev.coracle.entities.internal.work.UncommittedBatchState;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The command classes whose timers and messages are paused. An instance is used while the leader builds one log entry
 * (a batch), so pausing or resuming a class takes effect in the next batch.
 *
 * <p>A pause of a renamed class or task type is stored under all its names, so that it also holds after a rollback.
 */
final class PausedCommandFilter {
    /**
     * The names of the paused command classes. They include the classes that are paused in this shard, and the classes
     * that another shard on this host has paused automatically.
     */
    final Set<String> names;

    private final UncommittedBatchState batch;
    private final SchemaVersion version;

    PausedCommandFilter(UncommittedBatchState batch, Set<String> pausedElsewhere, SchemaVersion version) {
        this.version = version;
        this.batch = batch;
        batch.suspicions.removeIf(suspicion -> !suspicion.isPause());
        List.copyOf(batch.suspicions).forEach(this::addUnderAllNames);
        names = new TreeSet<>(pausedElsewhere);
        names.addAll(storedNames());
    }

    private void addUnderAllNames(Suspicion pause) {
        for (String name : version.allNamesOf(pause.commandClass())) {
            if (!storedNames().contains(name)) {
                batch.suspicions.add(new Suspicion(name, pause.endedLeaders(), pause.timeMillis()));
            }
        }
    }

    private boolean isFor(Suspicion pause, String commandClass) {
        return version.allNamesOf(commandClass).contains(pause.commandClass());
    }

    /** Returns the current and former names of the classes that are paused in this shard. */
    List<String> storedNames() {
        return batch.suspicions.stream().map(Suspicion::commandClass).toList();
    }

    /** Returns the current names of the classes that are paused in this shard. */
    List<String> inThisShard() {
        return storedNames().stream()
                .map(name -> version.allNamesOf(name).get(0))
                .distinct()
                .toList();
    }

    /**
     * Returns whether a timer or message must not run because its command class is paused. An explicit retry by an
     * operator overrides the pause.
     */
    boolean includes(PendingTimerOrMessage job) {
        return !names.isEmpty()
                && !job.isForced()
                && (names.contains(EntityConstants.ALL_CLASSES)
                        || names.contains(version.currentName(job.commandClass())));
    }

    void pause(String commandClass, int cause) {
        if (cause == Suspicion.PAUSED_BY_OPERATOR || !storedNames().contains(commandClass)) {
            batch.suspicions.removeIf(pause -> isFor(pause, commandClass));
            addUnderAllNames(new Suspicion(commandClass, cause, batch.nowMillis));
        }
    }

    void resume(String commandClass) {
        batch.suspicions.removeIf(
                pause -> commandClass.equals(EntityConstants.ALL_CLASSES) || isFor(pause, commandClass));
    }

    void endAutomaticPause(String commandClass) {
        batch.suspicions.removeIf(pause -> pause.isAutomaticPause() && isFor(pause, commandClass));
    }
}
