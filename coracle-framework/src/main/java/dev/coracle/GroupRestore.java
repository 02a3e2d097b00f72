package dev.coracle;

import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.backup.Backup;
import dev.coracle.internal.backup.HostBackup;
import dev.coracle.internal.backup.RestoreStep;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.catalogue.Declaration;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.catalogue.GroupTraits;
import dev.coracle.internal.client.LiveRestore;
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
 * What {@link HostClient#restore} is to restore into a running cluster. Immutable. The stream stays open.
 *
 * <pre>{@code
 * hosts.restore(GroupRestore.ofHosts(in).only("tenant-17").as("tenant-17-monday"));
 * }</pre>
 */
public final class GroupRestore {
    /** Null for an {@linkplain #empty empty} group. */
    private final @Nullable InputStream backup;

    /** The type of a single group; null for a backup of hosts. */
    private final @Nullable String type;

    /** Empty for all. */
    private final Set<String> only;

    private final @Nullable String name;
    private final boolean replaces;
    private final boolean publishes;
    private final StoreRevisions revisions;
    private final Consumer<LastEvent> lastEvents;

    private GroupRestore(
            @Nullable InputStream backup,
            @Nullable String type,
            Set<String> only,
            @Nullable String name,
            boolean replaces,
            boolean publishes,
            StoreRevisions revisions,
            Consumer<LastEvent> lastEvents) {
        this.backup = backup;
        this.type = type;
        this.only = only;
        this.name = name;
        this.replaces = replaces;
        this.publishes = publishes;
        this.revisions = revisions;
        this.lastEvents = lastEvents;
    }

    /** The groups in a backup of hosts, with the names and types that they had. */
    public static GroupRestore ofHosts(InputStream backup) {
        return new GroupRestore(backup, null, Set.of(), null, false, false, StoreRevisions.LARGE, last -> {});
    }

    /**
     * A group with the state in the backup of one group, or of a single {@link Raft}.
     *
     * @param type the {@linkplain GroupType#name name} of a type that the hosts have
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
                last -> {});
    }

    /** An empty state for a group or shard that exists, but has neither a replica nor a backup left. It needs {@link #replacing}. */
    public static GroupRestore empty(String group) {
        return new GroupRestore(
                null,
                null,
                Set.of(),
                Objects.requireNonNull(group, "group"),
                false,
                false,
                StoreRevisions.LARGE,
                last -> {});
    }

    /** Only some groups of a backup of hosts. The name of a set stands for all its shards. */
    public GroupRestore only(String... groups) {
        if (groups.length == 0 || type != null || backup == null) {
            throw new IllegalArgumentException("only: needs at least one name, and a backup of hosts");
        }
        return new GroupRestore(
                backup, null, new TreeSet<>(List.of(groups)), name, replaces, publishes, revisions, lastEvents);
    }

    /** Gives the only group, which may be a shard, another name. As a copy, it does not deliver the original's pending messages. */
    public GroupRestore as(String newName) {
        return new GroupRestore(
                backup, type, only, GroupNames.require("as", newName), replaces, publishes, revisions, lastEvents);
    }

    /** Replaces groups that exist, <b>and loses their present state</b>. Their clients go on. Without this, they are refused. */
    public GroupRestore replacing() {
        return new GroupRestore(backup, type, only, name, true, publishes, revisions, lastEvents);
    }

    /** Lets the groups publish their events at once. Otherwise they wait for {@link EffectsControl#releasePublishers}. */
    public GroupRestore publishing() {
        return new GroupRestore(backup, type, only, name, replaces, true, revisions, lastEvents);
    }

    /** Chooses the revisions at which restored stores go on. */
    public GroupRestore revisions(StoreRevisions value) {
        return new GroupRestore(
                backup, type, only, name, replaces, publishes, Objects.requireNonNull(value, "revisions"), lastEvents);
    }

    /** Tells the last event of each group with effects, on the restoring thread, when the restore has taken effect. */
    public GroupRestore onLastEvent(Consumer<LastEvent> listener) {
        return new GroupRestore(backup, type, only, name, replaces, publishes, revisions, lastEvents.andThen(listener));
    }

    /** Returns the names of the restored groups. */
    List<String> run(LiveRestore restore) throws IOException {
        if (backup == null) {
            List<String> groups = List.of(Objects.requireNonNull(name));
            restore.run(
                    new RestoreStep.Request(List.of(restore.declarationOf(groups.get(0))), groups, replaces),
                    Backup.ofNothing(),
                    List.of(true),
                    publishes,
                    revisions,
                    lastEvents);
            return groups;
        }
        if (type != null) {
            return runOne(restore, type, List.of(true));
        }
        HostBackup head = readHead();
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
        List<Declaration> declarations = head.declarations().stream()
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
                publishes,
                revisions,
                lastEvents);
        return chosen;
    }

    private HostBackup readHead() throws IOException {
        try {
            return HostBackup.read(Objects.requireNonNull(backup));
        } catch (EOFException e) {
            throw new IOException("the backup ends too early", e);
        }
    }

    private List<String> runOne(LiveRestore restore, String itsType, List<Boolean> wanted) throws IOException {
        List<String> groups = List.of(Objects.requireNonNull(name));
        Declaration declared = new Declaration(groups.get(0), 0, new GroupTraits(itsType, Kinds.NONE, false), 0);
        restore.run(
                new RestoreStep.Request(List.of(declared), groups, replaces),
                Objects.requireNonNull(backup),
                wanted,
                publishes,
                revisions,
                lastEvents);
        return groups;
    }
}
