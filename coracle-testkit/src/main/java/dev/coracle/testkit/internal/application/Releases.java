package dev.coracle.testkit.internal.application;

import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.Numbered;
import dev.coracle.testkit.internal.base.ViolationSink;
import dev.coracle.testkit.internal.world.Host;
import java.util.HashMap;
import java.util.Map;

/** The versions of the {@link Application}: which one each host runs, and which one each command needs. */
public final class Releases {
    /** One in so many of the clients' commands needs the newest version, whether or not all members have it. */
    private static final int EARLY_COMMANDS = 16;

    private final ViolationSink violations;
    private final Map<Host, Integer> running = new HashMap<>();
    private final Map<Integer, Integer> needs = new HashMap<>();
    private Runnable atFirstUse = () -> {};
    private int newest;

    /** The highest version that an applied command needed. Such commands must work whenever a majority does. */
    private int used;

    private boolean newCommands;
    private boolean previousVersion;

    public Releases(ViolationSink violations) {
        this.violations = violations;
    }

    /** Publishes the next version, unless the newest one is still unused. {@code firstUse} runs within apply. */
    public void publish(Runnable firstUse) {
        atFirstUse = firstUse;
        newest = used + 1;
    }

    /** The commands that {@code action} makes need the newest version. */
    public void withNewCommands(Runnable action) {
        newCommands = true;
        action.run();
        newCommands = false;
    }

    /** The members that {@code action} starts have the version before the newest. */
    public void withPreviousVersion(Runnable action) {
        previousVersion = true;
        action.run();
        previousVersion = false;
    }

    /** Returns the version of a member that starts on a host. */
    int install(Host host) {
        int version = previousVersion ? newest - 1 : newest;
        running.put(host, version);
        return version;
    }

    public boolean isOutdated(Host host) {
        return running.getOrDefault(host, 0) < newest;
    }

    /** Decides which version a new request needs. */
    void assign(int request, boolean ofClient) {
        needs.put(request, newCommands || (ofClient && request % EARLY_COMMANDS == 0) ? newest : used);
    }

    public int neededBy(Numbered<?> command) {
        return needs.getOrDefault(command.number(), 0);
    }

    /** Checks {@link Invariant#VERSIONS_SUFFICE}. */
    void onApplied(Host host, Numbered<?> command) {
        int needed = neededBy(command);
        if (needed > used) {
            used = needed;
            atFirstUse.run();
        }
        if (running.getOrDefault(host, 0) < needed) {
            violations.report(
                    Invariant.VERSIONS_SUFFICE,
                    host.address() + " runs version " + running.get(host) + " and applies a command of version "
                            + needed);
        }
    }
}
