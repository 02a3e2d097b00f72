package dev.coracle.internal.hosted;

import dev.coracle.StopReason;
import dev.coracle.internal.backup.CutSource;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.internal.settings.TypeSettings;
import dev.coracle.node.StorageException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.stream.Collectors;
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
    private final boolean hasActiveTypes;
    private final Function<GroupRow, @Nullable GroupPlan> undeclared;

    /** By name. Changed while synchronized. */
    private final NavigableMap<String, ReplicaSlot> slots = new ConcurrentSkipListMap<>();

    /** Guarded by this. */
    private boolean closed;

    /** Whether a state of the catalogue has been followed. The root group's worker only. */
    private boolean following;

    /**
     * Creates the slots of the declared groups.
     *
     * @param declared by the name of the group
     * @param undeclared plans a group that only other hosts declare; null if its type is missing here
     * @param hasActiveTypes whether the commands of a declared group have effects
     */
    public ReplicaSet(
            NodeSlot root,
            ReplicaFactory factory,
            HostFiles files,
            Map<String, GroupPlan> declared,
            Function<GroupRow, @Nullable GroupPlan> undeclared,
            boolean hasActiveTypes) {
        this.root = root;
        this.hasActiveTypes = hasActiveTypes;
        this.factory = factory;
        this.files = files;
        this.undeclared = undeclared;
        recipients = new HostRecipients(slots::get, slot -> factory.newRoute(slot, root));
        declared.forEach((name, plan) -> slots.put(name, newSlot(name, plan)));
    }

    private ReplicaSlot newSlot(String name, @Nullable GroupPlan plan) {
        return new ReplicaSlot(name, root.id(), plan, factory, files, recipients);
    }

    /** Runs the replicas that a state of the catalogue places here, and drops all others. Called on the root group's worker. */
    public synchronized void follow(CatalogueState state) throws StorageException {
        if (closed) {
            return;
        }
        if (!following) {
            following = true;
            files.storeShapes();
            factory.warnOfStraySkips(state);
            files.dropAllBut(state.groupsOn(root.id()).stream()
                    .map(row -> Objects.requireNonNull(row.replicaOn(root.id())).key())
                    .collect(Collectors.toSet()));
        }
        recipients.follow(state);
        for (GroupRow row : state.groups().values()) {
            slots.computeIfAbsent(row.name(), name -> newSlot(name, undeclared.apply(row)))
                    .follow(row);
        }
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

    /** All slots, in the order of their names. */
    public List<ReplicaSlot> slots() {
        return List.copyOf(slots.values());
    }

    /** The slots apart from those whose groups run on other hosts only. */
    public List<ReplicaSlot> own() {
        return slots.values().stream().filter(ReplicaSlot::concernsHost).toList();
    }

    /** Whether a group may send messages. Its replica here may lag, so its type decides, or without that the cluster's level. */
    public boolean hasEffects() {
        return hasActiveTypes
                || (factory.requiresEffects() && hasUnknownTypes())
                || slots.values().stream()
                        .map(ReplicaSlot::running)
                        .anyMatch(engine -> engine != null
                                && engine.effects().state().origin().hasBegun());
    }

    /** Whether the catalogue has a group of a type that this host lacks, and so cannot judge. */
    public boolean hasUnknownTypes() {
        return slots.values().stream().anyMatch(ReplicaSlot::lacksType);
    }

    /** Null unless the group's replica {@linkplain ReplicaSlot#serving serves}. */
    public @Nullable CutSource cutSource(String name) {
        ReplicaSlot slot = slots.get(name);
        GroupEngine<?, ?, ?> engine = slot == null ? null : slot.serving();
        return engine == null ? null : engine.cutSource();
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
        return forAll(slot -> slot.close(reason));
    }

    private CompletableFuture<?> forAll(Function<ReplicaSlot, CompletableFuture<?>> step) {
        return CompletableFuture.allOf(slots.values().stream().map(step).toArray(CompletableFuture<?>[]::new));
    }
}
