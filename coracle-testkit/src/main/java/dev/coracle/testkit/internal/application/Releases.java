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
    /** One in this many client commands needs the newest version, even if some members do not run it yet. */
    private static final int EARLY_COMMANDS = 16;

    /** The level of Coracle that a version's commands may need. A cluster stores it in other forms than lower levels. */
    private static final int LEVEL = 5;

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

    /** The first version whose commands also need {@link #LEVEL}. It is set before any command needs that version. */
    private int firstWithLevel = Integer.MAX_VALUE;

    /** The required level that the first member saw when it applied a request at an index. */
    private final Map<Place, Integer> requiredLevels = new HashMap<>();

    private record Place(int request, long index) {}

    private boolean newCommands;
    private boolean previousVersion;

    public Releases(ViolationSink violations) {
        this.violations = violations;
    }

    /**
     * Publishes the next version, unless no command has used the newest one yet.
     *
     * @param withLevel whether its commands, and those of later versions, also need a level of Coracle
     * @param firstUse runs inside {@code apply}, when the first command of that version is applied
     */
    public void publish(boolean withLevel, Runnable firstUse) {
        atFirstUse = firstUse;
        if (withLevel && newest == used) {
            firstWithLevel = Math.min(firstWithLevel, used + 1);
        }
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

    private int levelNeededBy(Numbered<?> command) {
        return neededBy(command) >= firstWithLevel ? LEVEL : 0;
    }

    /** Wraps a codec so that members and clients learn the level of each command from it. */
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

    /** Records that a host applies a command, and checks the host's version and the level that the cluster requires. */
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
