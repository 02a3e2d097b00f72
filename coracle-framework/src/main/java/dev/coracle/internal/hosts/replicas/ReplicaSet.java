package dev.coracle.internal.hosts.replicas;

import dev.coracle.StopReason;
import dev.coracle.internal.backup.CutSource;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.catalogue.CatalogueCommand.Dropped;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.Deletion;
import dev.coracle.internal.catalogue.Deletions;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.hosts.root.CatalogueEditor;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.settings.TypeSettings;
import dev.coracle.internal.settings.Version;
import dev.coracle.node.StorageException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The slots of all groups that a host declares or that its catalogue records. Thread-safe. */
public final class ReplicaSet {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final NodeSlot root;
    private final ReplicaFactory factory;
    private final HostFiles files;
    private final HostRecipients recipients;
    private final KnownTypes types;
    private final Consumer<Dropped.Stop> reports;

    /** By name. Changed while synchronized, like the two maps below. */
    private final NavigableMap<String, ReplicaSlot> slots = new ConcurrentSkipListMap<>();

    /** The slots apart from those whose groups run on other hosts only. */
    private final NavigableMap<String, ReplicaSlot> own = new ConcurrentSkipListMap<>();

    /** The slots of deleted groups until their replicas are dropped, by the id of the group. */
    private final Map<Long, ReplicaSlot> ending = new ConcurrentSkipListMap<>();

    /** The ids of the pending deletions that this host has reported, or is about to. The root group's worker only. */
    private final Set<Long> reported = new HashSet<>();

    /** Guarded by this. */
    private boolean closed;

    /** The last state of the catalogue that was followed; null before the first. The root group's worker only. */
    private @Nullable CatalogueState followed;

    /** Creates the slots of the declared groups. */
    public ReplicaSet(
            NodeSlot root,
            ReplicaFactory factory,
            HostFiles files,
            KnownTypes types,
            CatalogueEditor editor,
            Consumer<Dropped.Stop> reports) {
        this.root = root;
        this.factory = factory;
        this.files = files;
        this.types = types;
        this.reports = reports;
        recipients = new HostRecipients(
                this::routeTo, factory::clusterId, types, editor, () -> factory.requires(Version.PLACEMENT));
        types.plans().forEach((name, plan) -> own.put(name, newSlot(name, plan)));
    }

    private ReplicaSlot newSlot(String name, @Nullable GroupPlan plan) {
        ReplicaSlot slot = new ReplicaSlot(name, root.id(), plan, factory, files, recipients);
        slots.put(name, slot);
        return slot;
    }

    /** Runs the replicas that a state of the catalogue places here, and drops all others. Called on the root group's worker. */
    public synchronized void follow(CatalogueState state) throws StorageException {
        if (closed) {
            return;
        }
        CatalogueState before = Objects.requireNonNullElse(followed, CatalogueState.EMPTY);
        if (followed == null) {
            files.storeShapes();
            factory.warnOfStraySkips(state);
            files.dropAllBut(state.groupsOn(root.id()).stream()
                    .map(row -> Objects.requireNonNull(row.replicaOn(root.id())).key())
                    .collect(Collectors.toSet()));
        }
        followed = state;
        recipients.follow(state);
        Map<Long, CompletableFuture<List<Long>>> downs = new HashMap<>();
        for (String name : state.groups().changedSince(before.groups())) {
            GroupRow old = before.group(name);
            GroupRow row = state.group(name);
            if (old != null && (row == null || row.id() != old.id())) {
                downs.put(old.id(), end(old));
            }
            follow(name, row);
        }
        reportDrops(state.deletions(), downs);
        if (state.deleted() != before.deleted()) {
            for (ReplicaSlot slot : own.values()) {
                if (state.deletions().declared().contains(GroupNames.setOf(slot.name()))) {
                    slot.refuseIfMissing(
                            "the group was deleted, and no declaration brings it back. Take it out of the builder, or create or restore it. After `cluster restore --without-groups`, go on with `cluster restore-groups`");
                }
                Optional.ofNullable(slot.running())
                        .ifPresent(engine -> engine.effects().onDeletion());
            }
        }
    }

    /** Returns {@link ReplicaSlot#down}. */
    private CompletableFuture<List<Long>> end(GroupRow deleted) {
        ReplicaSlot slot = Objects.requireNonNull(slots.remove(deleted.name()));
        ending.put(deleted.id(), slot);
        var unused = slot.delete().thenRun(() -> ending.remove(deleted.id()));
        return slot.down();
    }

    private void follow(String name, @Nullable GroupRow row) {
        ReplicaSlot slot = slots.get(name);
        GroupPlan declared = types.plans().get(name);
        if (slot == null && (row != null || declared != null)) {
            slot = newSlot(name, declared == null ? types.planFor(Objects.requireNonNull(row)) : declared);
        }
        if (slot != null && row != null) {
            slot.follow(row);
        }
        if (slot != null && slot.concernsHost()) {
            own.put(name, slot);
        } else {
            own.remove(name);
        }
    }

    /** A replica that has not run since this host's start is reported at once. */
    private void reportDrops(Deletions deletions, Map<Long, CompletableFuture<List<Long>>> downs) {
        Set<Long> awaited = new HashSet<>();
        for (Deletion deletion : deletions.pending().values()) {
            long id = deletion.row().id();
            if (deletion.awaited().contains(root.id()) && awaited.add(id) && reported.add(id)) {
                var unused = downs.getOrDefault(id, CompletableFuture.completedFuture(List.of()))
                        .thenAccept(voters -> reports.accept(
                                new Dropped.Stop(deletion.row().name(), id, root.id(), deletion.staying(voters))));
            }
        }
        reported.retainAll(awaited);
    }

    /** The host's way to a group's leader; null unless the host has followed that group's row, and the group is not deleted. */
    public @Nullable Route routeTo(GroupRow group) {
        ReplicaSlot slot = slots.get(group.name());
        GroupRow row = slot == null ? null : slot.row();
        return slot == null || row == null || row.id() != group.id()
                ? null
                : slot.clients().route(() -> factory.newRoute(slot, root));
    }

    /** Reports the declared groups that do not exist as stopped. */
    public void refuseMissing(String reason) {
        LOG.error("the declared groups cannot be created: {}", reason);
        slots.values().forEach(slot -> slot.refuseIfMissing(reason));
    }

    /** Null if the group is neither declared nor recorded. */
    public @Nullable ReplicaSlot slot(String name) {
        return slots.get(name);
    }

    /** Null unless the name still belongs to the group with that id. */
    public @Nullable ReplicaSlot slot(String name, long id) {
        ReplicaSlot slot = slots.get(name);
        GroupRow row = slot == null ? null : slot.row();
        return row != null && row.id() == id ? slot : null;
    }

    /** All slots, in the order of their names. */
    public List<ReplicaSlot> slots() {
        return List.copyOf(slots.values());
    }

    /** The slots apart from those whose groups run on other hosts only. */
    public List<ReplicaSlot> own() {
        return List.copyOf(own.values());
    }

    /** Whether a group may send messages. Its replica here may lag, so its type decides, or without that the cluster's level. */
    public boolean hasEffects() {
        return types.hasEffects()
                || (factory.requires(Version.EFFECTS) && hasUnknownTypes())
                || slots.values().stream()
                        .map(ReplicaSlot::running)
                        .anyMatch(engine -> engine != null
                                && engine.effects().state().origin().hasBegun());
    }

    /** Whether groups have been created, deleted, restored or placed at run time, or this host has a type for creating them. */
    public boolean areChanging() {
        return factory.requires(Version.PLACEMENT)
                || types.replicas().keySet().stream().anyMatch(types::isRegistered);
    }

    /** Whether the catalogue has a group of a type that this host lacks, and so cannot judge. */
    public boolean hasUnknownTypes() {
        return slots.values().stream().anyMatch(ReplicaSlot::lacksType);
    }

    /** Null unless the group's replica {@linkplain ReplicaSlot#serving serves}. */
    public @Nullable CutSource cutSource(String name, long id) {
        ReplicaSlot slot = id == 0 ? slot(name) : slot(name, id);
        GroupEngine<?, ?, ?> engine = slot == null ? null : slot.serving();
        GroupRow row = slot == null ? null : slot.row();
        ReplicaRow replica = row == null ? null : row.replicaOn(root.id());
        return engine == null
                        || replica == null
                        || replica.memberId() != engine.node().id()
                ? null
                : engine.cutSource(files.keep(replica.key()));
    }

    /** Creates the parts of this host's client for a group. */
    public LocalClient newClient(ReplicaSlot slot, TypeSettings<?, ?, ?> type) {
        return factory.newClient(slot, type.template(), root);
    }

    /** Completes when the replicas that have been placed so far have restored their snapshots, or are down. */
    public CompletableFuture<?> restored() {
        return forAll(slot -> slot.after(StartedReplica::restored));
    }

    /** Completes when the replicas that have been placed so far vote, or are down. It does not wait for moves. */
    public CompletableFuture<?> promoted() {
        return forAll(slot -> slot.after(
                replica -> slot.isPlaced() ? replica.promoted() : CompletableFuture.completedFuture(Done.DONE)));
    }

    /** Hands all leaderships over at once. */
    public CompletableFuture<?> handOver() {
        return forAll(slot -> {
            GroupEngine<?, ?, ?> running = slot.running();
            return running == null
                    ? CompletableFuture.completedFuture(Done.DONE)
                    : running.leadership().handOver();
        });
    }

    /** Stops all replicas for good. The future completes when they are down. */
    public synchronized CompletableFuture<?> close(StopReason reason) {
        closed = true;
        return CompletableFuture.allOf(Stream.concat(slots.values().stream(), ending.values().stream())
                .map(slot -> slot.close(reason))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<?> forAll(Function<ReplicaSlot, CompletableFuture<?>> step) {
        return CompletableFuture.allOf(own.values().stream().map(step).toArray(CompletableFuture<?>[]::new));
    }
}
