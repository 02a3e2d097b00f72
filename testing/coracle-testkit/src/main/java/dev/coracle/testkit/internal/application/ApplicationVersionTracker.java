package dev.coracle.testkit.internal.application;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.internal.foundation.extension.LeveledCodec;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.RequestIdEnvelope;
import dev.coracle.testkit.internal.base.ViolationSink;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the versions of the {@link SimulatedApplication}: the version that each host runs, and the version that each command
 * needs.
 */
public final class ApplicationVersionTracker {
    /**
     * How often clients use a new application version early. One in every {@code EARLY_COMMANDS} client commands
     * requires the newest version, even if some members have not been upgraded yet.
     */
    private static final int EARLY_COMMANDS = 16;

    /**
     * The Coracle level that some simulated commands require. The value is 5 because from that version on, the
     * requirement is stored in a different encoding, which needs testing.
     */
    private static final int LEVEL = 5;

    private final ViolationSink violations;
    private final Map<SimulatedMachine, Integer> running = new HashMap<>();
    private final Map<Integer, Integer> needs = new HashMap<>();
    private Runnable atFirstUse = () -> {};
    private int newest;

    private int requests;

    /**
     * The highest application version that any applied command has required. Applying that command proves that the
     * cluster supports this version. Later commands that require it must therefore succeed whenever a majority is
     * healthy.
     */
    private int used;

    /**
     * Commands that require this application version or a later one also require Coracle's format level {@link #LEVEL}.
     * This field is set before any such command is created.
     */
    private int firstWithLevel = Integer.MAX_VALUE;

    /**
     * For each log entry, the required data format version ({@link EntryInfo#requiredLevel}) that was seen when the
     * entry was first applied on any member. All other members must see the same version when they apply that entry.
     */
    private final Map<Place, Integer> requiredLevels = new HashMap<>();

    /**
     * For each log entry, the {@link EntryInfo#requiredApplicationVersion} that was seen when the entry was first
     * applied on any member. All other members must see the same version.
     */
    private final Map<Place, Integer> requiredApplications = new HashMap<>();

    private record Place(int request, long index) {}

    private boolean newCommands;
    private boolean previousVersion;

    public ApplicationVersionTracker(ViolationSink violations) {
        this.violations = violations;
    }

    /**
     * Simulates the release of a new application version, which each member runs from its next start on. The new
     * version number is one more than the highest that any applied command has required.
     *
     * @param withLevel whether commands of the new version, and of later versions, also need Coracle's format level
     *     {@link #LEVEL}
     * @param firstUse runs inside {@code apply}, when the first command of the new version is applied
     */
    public void publish(boolean withLevel, Runnable firstUse) {
        atFirstUse = firstUse;
        if (withLevel && newest == used) {
            firstWithLevel = Math.min(firstWithLevel, used + 1);
        }
        newest = used + 1;
    }

    /** Runs an action. Every command created during the action needs the newest application version. */
    public void withNewCommands(Runnable action) {
        newCommands = true;
        action.run();
        newCommands = false;
    }

    /** Runs an action. Every member started during the action runs the second newest application version. */
    public void withPreviousVersion(Runnable action) {
        previousVersion = true;
        action.run();
        previousVersion = false;
    }

    /**
     * Returns the application version that a member starting on the given host is to run, and records it as that host's
     * version.
     */
    public int install(SimulatedMachine host) {
        int version = previousVersion ? newest - 1 : newest;
        running.put(host, version);
        return version;
    }

    public boolean isOutdated(SimulatedMachine host) {
        return versionOn(host) < newest;
    }

    /** Returns the application version that was installed on a host last. */
    public int versionOn(SimulatedMachine host) {
        return running.getOrDefault(host, 0);
    }

    /** Returns a number that no other request of any group has. */
    int nextRequest() {
        return ++requests;
    }

    /**
     * Chooses and records the application version that the request with the given number requires. {@code ofClient} is
     * true for a request of a simulated client.
     */
    void assign(int request, boolean ofClient) {
        needs.put(request, newCommands || (ofClient && request % EARLY_COMMANDS == 0) ? newest : used);
    }

    public int neededBy(RequestIdEnvelope<?> command) {
        return needs.getOrDefault(command.number(), 0);
    }

    private int levelNeededBy(RequestIdEnvelope<?> command) {
        return neededBy(command) >= firstWithLevel ? LEVEL : 0;
    }

    /** Wraps a codec so that it also reports the Coracle level that each command needs. */
    <C> Codec<RequestIdEnvelope<C>> leveled(Codec<RequestIdEnvelope<C>> codec) {
        return new LeveledCodec<>() {
            @Override
            public int levelOf(RequestIdEnvelope<C> command) {
                return levelNeededBy(command);
            }

            @Override
            public byte[] encode(RequestIdEnvelope<C> command) {
                return codec.encode(command);
            }

            @Override
            public RequestIdEnvelope<C> decode(byte[] bytes) {
                return codec.decode(bytes);
            }
        };
    }

    /**
     * Called when the member on a host applies a command. Notes that the command's application version is now in use.
     * Reports a violation if the member's application version or the cluster's format level is too low for the command.
     */
    void onApplied(SimulatedMachine host, RequestIdEnvelope<?> command, EntryInfo entry) {
        int level = entry.requiredLevel();
        int application = entry.requiredApplicationVersion();
        int firstApplication =
                requiredApplications.computeIfAbsent(new Place(command.number(), entry.index()), place -> application);
        if (application != firstApplication || application < neededBy(command) || application > versionOn(host)) {
            violations.report(
                    Invariant.VERSIONS_SUFFICE,
                    host.address() + " runs version " + versionOn(host) + " and requires version " + application
                            + " at " + entry + ", whose command needs " + neededBy(command)
                            + "; the first member to apply it required " + firstApplication);
        }
        int firstSeen = requiredLevels.computeIfAbsent(new Place(command.number(), entry.index()), place -> level);
        if (level != firstSeen || level < levelNeededBy(command)) {
            violations.report(
                    Invariant.VERSIONS_SUFFICE,
                    host.address() + " requires level " + level + " at " + entry + ", whose command needs level "
                            + levelNeededBy(command) + "; the first member to apply it required " + firstSeen);
        }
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
