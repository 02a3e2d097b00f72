package dev.coracle.server;

import dev.coracle.server.internal.base.ServerLoggers;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Handles termination signals, so that a program can shut down cleanly and exit with status 0. By default, a signal
 * ends the process with status 128 plus the signal's number.
 */
public final class Signals {
    private Signals() {}

    /**
     * Runs {@code stop} instead of exiting when the process receives SIGTERM, SIGINT (Ctrl+C) or SIGHUP (terminal
     * closed). It runs once per signal, on a new thread. Signals that the process ignores, for example under nohup,
     * stay ignored.
     *
     * <p>The JDK supports this only in {@code sun.misc}, which is accessed by reflection to avoid compiler warnings. On
     * a JVM without that package, signals end the process as usual, and only shutdown hooks run.
     */
    public static void onStop(Runnable stop) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            MethodHandle run = MethodHandles.publicLookup()
                    .findVirtual(Runnable.class, "run", MethodType.methodType(void.class))
                    .bindTo(stop);
            Object onSignal =
                    MethodHandleProxies.asInterfaceInstance(handler, MethodHandles.dropArguments(run, 0, signal));
            for (String name : new String[] {"TERM", "INT", "HUP"}) {
                signal.getMethod("handle", signal, handler)
                        .invoke(null, signal.getConstructor(String.class).newInstance(name), onSignal);
            }
        } catch (ReflectiveOperationException e) {
            ServerLoggers.SIGNALS.debug("no signal handlers here: SIGTERM ends with status 143", e);
        }
    }
}
