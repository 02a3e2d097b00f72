package dev.coracle.entities.internal.client;

import dev.coracle.GroupStatus;
import dev.coracle.HostClient;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.RaftException;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.entities.internal.format.ExportImportRequest.Status;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardFence.Freeze;
import dev.coracle.node.text.Reason;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Pauses (freezes) and resumes writes to all entity types of a cluster. The types are frozen together, because they
 * exchange messages.
 */
public record EntityWritePauseClient(HostClient client) {
    /** How long a freeze waits for a host's list of groups, before it regards the host as down. */
    private static final long STATUS_SECONDS = 2;

    /**
     * Freezes all entity types, unless they are frozen already. Returns the reasons why a consistent export is not
     * possible yet; see {@link #obstacles}.
     */
    public List<String> freeze(long id) throws IOException {
        Set<String> declared = awaitDeclaredTypes();
        Map<ExportImportRequestSender, List<Status>> types = entityTypes(declared);
        if (types.isEmpty()) {
            throw new IOException("the cluster has no entity types");
        }
        // Start a new freeze (a pause of all writes) if any shard is not frozen. That shard may have run commands, so
        // exports from an earlier freeze are outdated.
        if (fencesOf(types).anyMatch(fence -> fence.freeze() == null)) {
            for (Map.Entry<ExportImportRequestSender, List<Status>> type : types.entrySet()) {
                List<String> others = types.keySet().stream()
                        .map(ExportImportRequestSender::type)
                        .filter(name -> !name.equals(type.getKey().type()))
                        .toList();
                type.getKey()
                        .changeFences(
                                type.getValue(),
                                fence -> fence.hasImportedFreeze()
                                        ? fence
                                        : fence.withFreeze(new Freeze(id, others, false)));
            }
        }
        return obstacles(entityTypes(declared));
    }

    /** Waits until the cluster has created each type that a running host declares, and returns their names. */
    private Set<String> awaitDeclaredTypes() throws IOException {
        // Begin with any host, because the members may be unknown until the first types have been created.
        Set<String> names = awaitTypesOf(new RetriedRequest<>("the hosts", client::status).await());
        List<Member> hosts = new RetriedRequest<>("the hosts", client::members).await();
        for (CompletableFuture<HostStatus> status :
                hosts.stream().map(client::status).toList()) {
            try {
                names.addAll(awaitTypesOf(status.get(STATUS_SECONDS, TimeUnit.SECONDS)));
            } catch (ExecutionException | TimeoutException e) {
                // Skip the host. A type is created only once a majority of the hosts has it.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the freeze was interrupted");
            }
        }
        return names;
    }

    private Set<String> awaitTypesOf(HostStatus host) throws IOException {
        Set<String> names = new TreeSet<>();
        for (GroupStatus group : host.groups()) {
            if (!group.name().equals(group.type() + "/0")) {
                continue;
            }
            names.add(group.type());
            if (group.clusterId() == 0 && group.state() == GroupStatus.State.STARTING) {
                try {
                    // The lookup waits for the group's creation.
                    var unused = ExportImportRequestSender.of(client, group.type());
                } catch (RaftException e) {
                    throw new IOException(
                            "host " + Long.toUnsignedString(host.id()) + " declares " + group.type()
                                    + ", but the cluster has not created it yet. Start enough hosts with that type,"
                                    + " and try again",
                            e);
                }
            }
        }
        return names;
    }

    /**
     * Returns the reasons why a consistent export is not possible yet, such as an unfrozen entity type or an
     * undelivered message.
     */
    public List<String> obstacles() throws IOException {
        return obstacles(entityTypes(Set.of()));
    }

    private List<String> obstacles(Map<ExportImportRequestSender, List<Status>> types) throws IOException {
        Set<String> found = new LinkedHashSet<>();
        types.forEach((shards, statuses) -> {
            if (statuses.stream().anyMatch(status -> status.fence().freeze() == null)) {
                found.add(shards.type() + " is not frozen");
            }
        });
        // Check all shards twice. A rejected message is returned to its sender, and so may enter the outbox of a shard
        // that the first pass has already checked.
        for (int pass = 0; pass < 2 && found.isEmpty(); pass++) {
            for (Map.Entry<ExportImportRequestSender, List<Status>> type : types.entrySet()) {
                addUndelivered(type.getKey(), type.getValue(), found);
            }
        }
        for (ExportImportRequestSender shards :
                found.isEmpty() ? types.keySet() : Set.<ExportImportRequestSender>of()) {
            if (shards.statuses().stream().anyMatch(Status::hasInbox)) {
                found.add(shards.type() + " is still queuing received messages");
            }
        }
        return List.copyOf(found);
    }

    private void addUndelivered(ExportImportRequestSender shards, List<Status> statuses, Set<String> found)
            throws IOException {
        List<EffectsStatus> all = RetriedRequest.awaitAll(
                statuses.size(),
                shard -> new RetriedRequest<>(shards.nameOf(shard), client.effects(shards.nameOf(shard))::status));
        for (int shard = 0; shard < all.size(); shard++) {
            for (EffectsStatus.Backlog backlog : all.get(shard).backlogs()) {
                found.add(shards.nameOf(shard) + " has " + backlog.count()
                        + (backlog.kind() == EffectsStatus.Kind.EVENTS
                                ? " unpublished events of "
                                : " undelivered messages to ")
                        + backlog.name() + (backlog.problem().isEmpty() ? "" : ": " + backlog.problem()));
            }
            // If the shard has more timers than its entities have scheduled, the extra ones are internal. They return
            // undeliverable messages to their senders.
            if (all.get(shard).timers() > statuses.get(shard).timers()) {
                found.add(shards.nameOf(shard) + " is still taking back undeliverable messages");
            }
        }
    }

    /**
     * Unfreezes all entity types. Unless forced, throws if an import is incomplete, or if a type was exported and may
     * now run in another cluster.
     */
    public void unfreeze(boolean isForced) throws IOException {
        Map<ExportImportRequestSender, List<Status>> types = entityTypes(Set.of());
        for (Map.Entry<ExportImportRequestSender, List<Status>> type : types.entrySet()) {
            for (Status status : isForced ? List.<Status>of() : type.getValue()) {
                requireSafeToUnfreeze(type.getKey().type(), status.fence(), types);
            }
        }
        for (Map.Entry<ExportImportRequestSender, List<Status>> type : types.entrySet()) {
            type.getKey().changeFences(type.getValue(), fence -> fence.withFreeze(null));
        }
    }

    private static void requireSafeToUnfreeze(
            String type, ShardFence fence, Map<ExportImportRequestSender, List<Status>> types) throws IOException {
        Freeze freeze = fence.freeze();
        if (fence.isImporting()) {
            throw new IOException(type + ": " + fence.reason());
        } else if (freeze != null && freeze.isExported()) {
            throw new IOException(type + " was exported during this freeze, so another cluster may run its timers and"
                    + " messages. If no cluster takes over that export, add --force");
        } else if (freeze != null && fence.hasImportedFreeze()) {
            List<String> missing = new ArrayList<>(freeze.otherTypes());
            types.forEach((shards, statuses) -> {
                if (statuses.stream().allMatch(status -> belongsTo(freeze, status.fence()))) {
                    missing.remove(shards.type());
                }
            });
            if (!missing.isEmpty()) {
                throw new IOException(type + " was frozen together with " + missing + ". Import their exports of that"
                        + " same freeze first. If this cluster does not need their data, add --force");
            }
        }
    }

    private static boolean belongsTo(Freeze freeze, ShardFence fence) {
        return (fence.freeze() != null && fence.freeze().id() == freeze.id())
                || (fence.lastImport() != null && fence.lastImport().freezeId() == freeze.id());
    }

    private static Stream<ShardFence> fencesOf(Map<ExportImportRequestSender, List<Status>> types) {
        return types.values().stream().flatMap(List::stream).map(Status::fence);
    }

    /**
     * Returns the status of each shard, for every entity type in the cluster.
     *
     * @param known names to try in addition to those in the placement, which may be outdated
     */
    private Map<ExportImportRequestSender, List<Status>> entityTypes(Set<String> known) throws IOException {
        Set<String> names = new TreeSet<>(known);
        for (PlacementStatus.Group group :
                new RetriedRequest<>("the hosts", client::placement).await().groups()) {
            if (group.name().endsWith("/0")) {
                names.add(group.name().replace("/0", ""));
            }
        }
        Map<ExportImportRequestSender, List<Status>> types = new LinkedHashMap<>();
        for (String name : names) {
            try {
                ExportImportRequestSender shards = ExportImportRequestSender.of(client, name);
                types.put(shards, shards.statuses());
            } catch (RaftException e) {
                // Skip shard sets that are not entity types. The lookup refuses a set whose name differs from the name
                // of its group type.
                if (e.kind() != RaftException.Kind.REFUSED) {
                    throw e;
                }
            } catch (IOException e) {
                if (!(e.getCause() instanceof RaftException failure && failure.reason() == Reason.NO_CALLS)) {
                    throw e;
                }
            }
        }
        return types;
    }
}
