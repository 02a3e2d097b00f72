package dev.coracle.commands;

import dev.coracle.effects.LastEvent;
import java.io.PrintWriter;
import java.util.function.Consumer;

/**
 * Prints, for each restored or recovered group, the last emitted event that its state still contains. Unless
 * {@code --publish} was given, it first prints a note that event publishing is suspended until the operator resumes it.
 */
final class LastEvents implements Consumer<LastEvent> {
    private final PrintWriter out;
    private boolean owesAdvice;

    LastEvents(PrintWriter out, boolean publishes) {
        this.out = out;
        owesAdvice = !publishes;
    }

    @Override
    public synchronized void accept(LastEvent last) {
        if (owesAdvice) {
            owesAdvice = false;
            out.println(
                    "no events are published until you run `cluster effects --release`; first compare their receivers with this:");
        }
        out.println(last);
    }
}
