package dev.coracle.commands;

import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.EffectsStatus;
import java.io.PrintWriter;
import java.util.function.Consumer;

/** Releases the events and tasks of restored groups, and reports how many tasks will start. */
final class GroupReleaser {
    private long tasks;

    /**
     * Releases one group, unless it is a copy that the operator has not named.
     *
     * @param isNamed whether the operator has chosen this group, and not just all groups
     */
    void release(EffectsControl effects, boolean isNamed, Consumer<String> lines) {
        EffectsStatus before = ClusterConnectionOptions.await(effects.status());
        if (before.copyHeld() && !isNamed) {
            lines.accept("not released, because it is a copy; to activate it, name it with --group");
            return;
        }
        ClusterConnectionOptions.await(effects.releasePublishers());
        if (before.publishersHeld()) {
            tasks += before.tasks();
            lines.accept("released; " + willStart(before.tasks()));
        }
    }

    void printTotal(PrintWriter out) {
        if (tasks > 0) {
            out.println("in all groups, " + willStart(tasks));
        }
    }

    private static String willStart(long count) {
        return count + (count == 1 ? " task" : " tasks") + " will start";
    }
}
