package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Selects the Raft groups that a backup includes.
 *
 * @param named the group names if the caller listed them explicitly, or null if the caller gave only a predicate. A
 *     predicate may also match groups that are created during the backup
 */
public record BackupGroupFilter(
        Predicate<String> wanted, @Nullable Set<String> named) {
    public static BackupGroupFilter matching(Predicate<String> wanted) {
        return new BackupGroupFilter(wanted, null);
    }

    public static BackupGroupFilter of(Collection<String> groups) {
        Set<String> named = new TreeSet<>(groups);
        return new BackupGroupFilter(named::contains, named);
    }

    /**
     * Returns the backup header for the selected groups. Throws an {@link IllegalArgumentException} if a named group
     * does not exist.
     */
    public HostBackupHeader headOf(GroupCatalogueState catalogue) {
        return HostBackupHeader.of(
                catalogue, named == null ? clustersIn(catalogue).keySet() : named);
    }

    /** Returns whether this filter selects all of the cluster's groups. */
    public boolean covers(GroupCatalogueState catalogue) {
        return catalogue.groups().keySet().stream().allMatch(wanted);
    }

    /** Returns whether the selection names at most one group, so that consistency between groups does not matter. */
    public boolean isSingle() {
        return named != null && named.size() <= 1;
    }

    /**
     * Returns true if no selected group was created, deleted, restored or recovered between two states of the cluster's
     * catalogue of groups.
     */
    boolean isUnchanged(GroupCatalogueState before, GroupCatalogueState after) {
        long stillThere = after.groups().values().stream()
                .filter(group -> group.id() >= before.nextGroup())
                .count();
        return clustersIn(before).equals(clustersIn(after))
                && (named != null || stillThere == after.nextGroup() - before.nextGroup());
    }

    private Map<String, Long> clustersIn(GroupCatalogueState catalogue) {
        return catalogue.groups().values().stream()
                .filter(group -> wanted.test(group.name()))
                .collect(Collectors.toMap(GroupMetadata::name, GroupMetadata::clusterId));
    }
}
