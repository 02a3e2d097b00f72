package dev.coracle.commands;

import dev.coracle.effects.LastEvent;
import java.io.PrintWriter;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Prints the last surviving event of each group after a restore or recovery. Unless {@code --publish} was given, first
 * prints a note that events and tasks wait for the operator.
 */
final class LastSurvivingEventPrinter implements Consumer<LastEvent> {
    private final PrintWriter out;
    private final String releaseCommand;
    private boolean owesAdvice;
    private boolean printed;

    LastSurvivingEventPrinter(PrintWriter out, boolean publishes) {
        this(out, publishes, null);
    }

    /** Creates a printer for a restore as {@code copy}, which is released only by that name. */
    LastSurvivingEventPrinter(PrintWriter out, boolean publishes, @Nullable String copy) {
        this.out = out;
        releaseCommand = "cluster effects --release" + (copy == null ? "" : " --group " + copy);
        owesAdvice = !publishes;
    }

    @Override
    public synchronized void accept(LastEvent last) {
        if (owesAdvice) {
            owesAdvice = false;
            out.println("no events are published and no tasks run until you run `" + releaseCommand
                    + "`; first compare the events' receivers with this:");
        }
        out.println(last);
        printed = true;
    }

    synchronized boolean hasPrinted() {
        return printed;
    }
}
