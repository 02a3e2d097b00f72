package dev.coracle.examples;

/**
 * Handles the signals that ask a program to end.
 *
 * @deprecated use {@link dev.coracle.server.Signals}
 */
@Deprecated
public final class Signals {
    private Signals() {}

    /** Runs {@code stop} when the process gets SIGTERM, SIGINT or SIGHUP, instead of ending the process. */
    public static void onStop(Runnable stop) {
        dev.coracle.server.Signals.onStop(stop);
    }
}
