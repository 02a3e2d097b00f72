package dev.coracle;

import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.hosts.backup.HostBackupHeader;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.client.OnlineRestoreClient;
import dev.coracle.internal.management.backup.GroupBackupFormat;
import dev.coracle.internal.management.backup.ReleasePolicy;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Specifies which groups {@link HostClient#restore} restores from a backup into a running cluster, and how. Instances
 * are immutable, so each option returns a new instance. The backup stream is not closed.
 *
 * <pre>{@code
 * hosts.restore(GroupRestore.ofHosts(in).only("tenant-17").as("tenant-17-monday"));
 * }</pre>
 */
public final class GroupRestore {
    /** The backup to read, or null when restoring an {@linkplain #empty empty} group. */
    private final @Nullable InputStream backup;

    /** When restoring a single-group backup, the name of the group's type. Null when restoring a multi-group backup. */
    private final @Nullable String type;

    /** The names of the groups to restore, or an empty set to restore all groups. */
    private final Set<String> only;

    private final @Nullable String name;
    private final boolean replaces;
    private final boolean publishes;
    private final StoreRevisions revisions;
    private final Consumer<LastEvent> lastEvents;
    private final Set<String> acceptedShapes;

    private GroupRestore(
            @Nullable InputStream backup,
            @Nullable String type,
            Set<String> only,
            @Nullable String name,
            boolean replaces,
            boolean publishes,
            StoreRevisions revisions,
            Consumer<LastEvent> lastEvents,
            Set<String> acceptedShapes) {
        this.backup = backup;
        this.type = type;
        this.only = only;
        this.name = name;
        this.replaces = replaces;
        this.publishes = publishes;
        this.revisions = revisions;
        this.lastEvents = lastEvents;
        this.acceptedShapes = acceptedShapes;
    }

    /**
     * Creates a request to restore all groups from a multi-group backup, as written by {@link HostClient#backup}. The
     * groups keep their original names and types.
     */
    public static GroupRestore ofHosts(InputStream backup) {
        return new GroupRestore(backup, null, Set.of(), null, false, false, StoreRevisions.LARGE, last -> {}, Set.of());
    }

    /**
     * Creates a request to restore one group from the backup of a single group or of a standalone {@link Raft}.
     *
     * @param name the name of the restored group
     * @param type the {@linkplain GroupType#name name} of a group type that the hosts know
     */
    public static GroupRestore ofGroup(String name, String type, InputStream backup) {
        return new GroupRestore(
                backup,
                GroupNames.require("type", type),
                Set.of(),
                GroupNames.require("name", name),
                false,
                false,
                StoreRevisions.LARGE,
                last -> {},
                Set.of());
    }

    /**
     * Creates a request to reset an existing group or shard to an empty state. Use it if all replicas of the group are
     * lost and there is no backup. The request must be combined with {@link #replacing}.
     */
    public static GroupRestore empty(String group) {
        return new GroupRestore(
                null,
                null,
                Set.of(),
                Objects.requireNonNull(group, "group"),
                false,
                false,
                StoreRevisions.LARGE,
                last -> {},
                Set.of());
    }

    /**
     * Returns a request that restores only the named groups from a multi-group backup. Naming a set of shards selects
     * all its shards.
     *
     * @throws IllegalArgumentException if no name is given, or this request was not created by {@link #ofHosts}
     */
    public GroupRestore only(String... groups) {
        if (groups.length == 0 || type != null || backup == null) {
            throw new IllegalArgumentException("only: needs at least one name, and a backup of hosts");
        }
        return new GroupRestore(
                backup,
                null,
                new TreeSet<>(List.of(groups)),
                name,
                replaces,
                publishes,
                revisions,
                lastEvents,
                acceptedShapes);
    }

    /**
     * Returns a request that restores a single group or shard as a copy under a new name. If the backup contains
     * undelivered outgoing messages, the copy does not send them.
     */
    public GroupRestore as(String newName) {
        return new GroupRestore(
                backup,
                type,
                only,
                GroupNames.require("as", newName),
                replaces,
                publishes,
                revisions,
                lastEvents,
                acceptedShapes);
    }

    /**
     * Returns a request that overwrites existing groups, <b>whose current state is lost</b>. Their clients keep
     * working. Without this option, restoring a group that exists is refused.
     */
    public GroupRestore replacing() {
        return new GroupRestore(backup, type, only, name, true, publishes, revisions, lastEvents, acceptedShapes);
    }

    /**
     * Returns a request that lets the restored groups publish their events and run their tasks immediately. By default,
     * both wait until {@link EffectsControl#releasePublishers} is called. An inactive copy in the backup stays inactive,
     * unless this request names it.
     */
    public GroupRestore publishing() {
        return new GroupRestore(backup, type, only, name, replaces, true, revisions, lastEvents, acceptedShapes);
    }

    /**
     * Returns a request with the given policy for a restored key-value store's revision numbers. The store must skip
     * ahead, so that it does not reuse numbers that it issued after the backup.
     */
    public GroupRestore revisions(StoreRevisions value) {
        return new GroupRestore(
                backup,
                type,
                only,
                name,
                replaces,
                publishes,
                Objects.requireNonNull(value, "revisions"),
                lastEvents,
                acceptedShapes);
    }

    /**
     * Returns a copy of this request with a listener. For each restored group, the listener receives the position of
     * the last event that the group emitted before the backup. Only groups that use events, messages or timers are
     * reported. The listener is called on the thread that runs the restore, after the groups have been restored.
     */
    public GroupRestore onLastEvent(Consumer<LastEvent> listener) {
        return new GroupRestore(
                backup, type, only, name, replaces, publishes, revisions, lastEvents.andThen(listener), acceptedShapes);
    }

    /**
     * Returns a restore that proceeds although the backup's {@link Codec#records records} differ incompatibly from the
     * hosts', as after a field was renamed. <b>This converts no data.</b>
     *
     * @param shapeId the ID from the error message, or several IDs separated by commas
     * @throws IllegalArgumentException if the value is not such an ID
     * @see RaftBuilder#acceptCodecShape
     */
    public GroupRestore acceptCodecShape(String shapeId) {
        Set<String> ids = SchemaChanges.parseIds(Objects.requireNonNull(shapeId, "shapeId"));
        return new GroupRestore(backup, type, only, name, replaces, publishes, revisions, lastEvents, ids);
    }

    /** Runs the restore, and returns the names of the restored groups. */
    List<String> run(OnlineRestoreClient restore) throws IOException {
        restore.acceptShapes(acceptedShapes);
        if (backup == null) {
            List<String> groups = List.of(Objects.requireNonNull(name));
            restore.run(
                    new RestoreStep.Request(List.of(restore.declarationOf(groups.get(0))), groups, replaces),
                    GroupBackupFormat.ofNothing(),
                    List.of(true),
                    releasePolicy(),
                    revisions,
                    lastEvents);
            return groups;
        }
        if (type != null) {
            return runOne(restore, type, List.of(true));
        }
        HostBackupHeader head = readHead();
        List<String> chosen = head.groups().stream()
                .filter(group -> only.isEmpty() || only.contains(group) || only.contains(GroupNames.setOf(group)))
                .toList();
        for (String named : only) {
            if (chosen.stream()
                    .noneMatch(group ->
                            group.equals(named) || GroupNames.setOf(group).equals(named))) {
                throw new IOException("the backup has no group \"" + named + "\"");
            }
        }
        if (chosen.isEmpty() || (name != null && chosen.size() > 1)) {
            throw new IOException("the backup has " + chosen.size() + " groups"
                    + (name == null ? "" : "; choose the one that gets the new name"));
        }
        Set<String> sets = chosen.stream().map(GroupNames::setOf).collect(Collectors.toSet());
        List<GroupDeclaration> declarations = head.declarations().stream()
                .filter(declared -> sets.contains(declared.name()))
                .toList();
        List<Boolean> wanted = head.groups().stream().map(chosen::contains).toList();
        if (name != null) {
            return runOne(restore, declarations.get(0).traits().type(), wanted);
        }
        restore.run(
                new RestoreStep.Request(declarations, chosen, replaces),
                backup,
                wanted,
                releasePolicy(),
                revisions,
                lastEvents);
        return chosen;
    }

    private ReleasePolicy releasePolicy() {
        return ReleasePolicy.of(publishes, name != null || !only.isEmpty());
    }

    private HostBackupHeader readHead() throws IOException {
        try {
            return HostBackupHeader.read(Objects.requireNonNull(backup));
        } catch (EOFException e) {
            throw new IOException("the backup is truncated", e);
        }
    }

    private List<String> runOne(OnlineRestoreClient restore, String itsType, List<Boolean> wanted) throws IOException {
        List<String> groups = List.of(Objects.requireNonNull(name));
        GroupDeclaration declared = new GroupDeclaration(
                groups.get(0), 0, new ImmutableGroupProperties(itsType, ApplicationKindCompatibility.NONE, false), 0);
        restore.run(
                new RestoreStep.Request(List.of(declared), groups, replaces),
                Objects.requireNonNull(backup),
                wanted,
                releasePolicy(),
                revisions,
                lastEvents);
        return groups;
    }
}
