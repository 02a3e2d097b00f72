package dev.coracle.testkit.internal.application;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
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
    /**
     * One in this many client commands is made to require the newest application version, even while some members still
     * run an older version.
     */
    private static final int EARLY_COMMANDS = 16;

    /**
     * The feature level that commands of newer application versions may require. A feature level is a version number of
     * Coracle's own features. A cluster stores level 5 in a different format than lower levels, so this value tests
     * that format too.
     */
    private static final int LEVEL = 5;

    private final ViolationSink violations;
    private final Map<Host, Integer> running = new HashMap<>();
    private final Map<Integer, Integer> needs = new HashMap<>();
    private Runnable atFirstUse = () -> {};
    private int newest;

    /**
     * The newest application version that is already in use: a command that needs this version has been applied.
     * Further commands of this version must succeed whenever a majority is healthy.
     */
    private int used;

    /**
     * The first application version whose commands also require the Coracle feature level {@link #LEVEL}. Commands of
     * later versions require that level too. This field is set before any such command is created.
     */
    private int firstWithLevel = Integer.MAX_VALUE;

    /**
     * Used to check that all members see the same {@link EntryInfo#requiredLevel} when they apply the same entry. For
     * each entry, this map holds the level that the first member saw.
     */
    private final Map<Place, Integer> requiredLevels = new HashMap<>();

    private record Place(int request, long index) {}

    private boolean newCommands;
    private boolean previousVersion;

    public Releases(ViolationSink violations) {
        this.violations = violations;
    }

    /**
     * Releases a new application version, which members run from their next start. If no applied command has needed the
     * previous release yet, no version is added, and that release counts as the new version.
     *
     * @param withLevel whether commands of the new version, and of later versions, also need the Coracle feature level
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

    /** Chooses, records and returns the application version for a member that starts on a host. */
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

    private int levelNeededBy(Numbered<?> command) {
        return neededBy(command) >= firstWithLevel ? LEVEL : 0;
    }

    /** Wraps a codec so that it also reports the Coracle feature level that each command needs. */
    <C> Codec<Numbered<C>> leveled(Codec<Numbered<C>> codec) {
        return new Codec.Leveled<>() {
            @Override
            public int levelOf(Numbered<C> command) {
                return levelNeededBy(command);
            }

            @Override
            public byte[] encode(Numbered<C> command) {
                return codec.encode(command);
            }

            @Override
            public Numbered<C> decode(byte[] bytes) {
                return codec.decode(bytes);
            }
        };
    }

    /**
     * Records that a host applies a command. Checks that the host's application version and the cluster's Coracle
     * feature level are high enough for that command.
     */
    void onApplied(Host host, Numbered<?> command, EntryInfo entry) {
        int level = entry.requiredLevel();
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
