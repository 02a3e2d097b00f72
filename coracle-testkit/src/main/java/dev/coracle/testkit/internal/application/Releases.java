package dev.coracle.testkit.internal.application;

import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.Numbered;
import dev.coracle.testkit.internal.base.ViolationSink;
import dev.coracle.testkit.internal.world.Host;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the versions of the {@link Application}: the version that each host runs, and the version that each command
 * needs.
 */
public final class Releases {
    /** One in this many client commands needs the newest version, even if some members do not run it yet. */
    private static final int EARLY_COMMANDS = 16;

    private final ViolationSink violations;
    private final Map<Host, Integer> running = new HashMap<>();
    private final Map<Integer, Integer> needs = new HashMap<>();
    private Runnable atFirstUse = () -> {};
    private int newest;

    /**
     * The highest version that an applied command has needed. Commands of this version must succeed whenever a majority
     * is healthy.
     */
    private int used;

    private boolean newCommands;
    private boolean previousVersion;

    public Releases(ViolationSink violations) {
        this.violations = violations;
    }

    /**
     * Publishes the next version, unless no command has used the newest one yet. {@code firstUse} runs inside
     * {@code apply}, when the first command of that version is applied.
     */
    public void publish(Runnable firstUse) {
        atFirstUse = firstUse;
        newest = used + 1;
    }

    /** Runs an action, and makes all commands that it creates need the newest version. */
    public void withNewCommands(Runnable action) {
        newCommands = true;
        action.run();
        newCommands = false;
    }

    /** Runs an action, and gives all members that it starts the version before the newest. */
    public void withPreviousVersion(Runnable action) {
        previousVersion = true;
        action.run();
        previousVersion = false;
    }

    /** Chooses, records and returns the version of a member that starts on a host. */
    int install(Host host) {
        int version = previousVersion ? newest - 1 : newest;
        running.put(host, version);
        return version;
    }

    public boolean isOutdated(Host host) {
        return running.getOrDefault(host, 0) < newest;
    }

    /** Decides which application version a new request needs. */
    void assign(int request, boolean ofClient) {
        needs.put(request, newCommands || (ofClient && request % EARLY_COMMANDS == 0) ? newest : used);
    }

    public int neededBy(Numbered<?> command) {
        return needs.getOrDefault(command.number(), 0);
    }

    /** Records that a host applies a command, and checks that the host's version is high enough for that command. */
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
