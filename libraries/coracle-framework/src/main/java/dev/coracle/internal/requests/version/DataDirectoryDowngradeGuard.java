package dev.coracle.internal.requests.version;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.retry.NewMemberCompatibilityCheck;
import dev.coracle.internal.requests.rpc.AddressedRequest;
import dev.coracle.internal.requests.rpc.RpcResponder;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the lowest version that may run in this member's data directory, which is called the floor. Raising the floor
 * prevents a rollback to older versions. Before a leader adds a node to the cluster, it raises the new node's floor to
 * the leader's floor. Therefore, once all current members have a certain floor, all future members will have it too.
 */
public final class DataDirectoryDowngradeGuard implements NewMemberCompatibilityCheck {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final CompatibilityVersion own;
    private final DataDirectory directory;
    private final Supplier<Membership> membership;
    private final RollbackWindow window;
    private final MemberVersionRpc calls;
    private final World.Worker worker;

    /**
     * The number of nodes that this member is currently adding to the cluster. An addition increments this counter and
     * then reads the directory's minimum version. An update of that version writes it and then reads this counter. So
     * if the two run concurrently, at least one notices the other.
     */
    private final AtomicInteger additions = new AtomicInteger();

    /**
     * The pending updates of the directory's minimum version, by the requested version. Requests for the same version
     * share one update, so that they do not pile up if the disk hangs.
     */
    private final Map<CompatibilityVersion, CompletableFuture<MemberVersionRpc.Answer>> writes =
            new ConcurrentHashMap<>();

    public DataDirectoryDowngradeGuard(
            CompatibilityVersion own,
            DataDirectory directory,
            Supplier<Membership> membership,
            RollbackWindow window,
            MemberVersionRpc calls,
            World.Worker worker) {
        this.own = own;
        this.directory = directory;
        this.membership = membership;
        this.window = window;
        this.calls = calls;
        this.worker = worker;
    }

    /** Throws if this process's version is older than the minimum version that the data directory requires. */
    public static void requireAtStart(MemberConfiguration<?, ?, ?> settings, DataDirectory directory)
            throws StartException {
        CompatibilityVersion floor = directory.member().floor();
        if (floor.hasCheckpointsUnlike(settings.version())) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    "state machine: it is on the heap, but " + directory.path() + " belongs to a cluster that requires "
                            + floor + ". Start the application with its state on disk");
        }
        if (!settings.version().covers(floor)) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    (settings.applicationVersion < floor.application()
                                    ? settings.name("applicationVersion") + ": " + settings.applicationVersion
                                    : "Coracle level " + settings.version().level())
                            + " is too old for " + directory.path() + ": the cluster requires " + floor
                            + ", whose commands may be in its log. Start that version or a newer one");
        }
    }

    /**
     * Throws if another member runs a release below level 10, which would stop at this member's first entries. Once the
     * directory requires that level, such a member stops by itself, and must not prevent this start.
     */
    public void requireNoOlderPeer(World.Threads threads, CompletableFuture<StopReason> stopped) throws StartException {
        ClusterIdentityFile file = directory.member();
        if (file.dialect() != Dialect.NATIVE || file.floor().covers(CompatibilityVersion.LEVEL_10)) {
            return;
        }
        SortedMap<Long, CompletableFuture<MemberVersionRpc.Answer>> peers = MemberIds.byId();
        file.peers().forEach((id, address) -> {
            if (id != file.id()) {
                peers.put(id, calls.ask(id, address, CompatibilityVersion.NONE));
            }
        });
        CompletableFuture<?> enough = CompletableFuture.allOf(peers.values().toArray(CompletableFuture[]::new));
        if (file.state() == ClusterIdentityFile.State.NEW) {
            // A first start is no step of an upgrade. One response suffices, so that a frozen member delays no joiner.
            for (var peer : peers.values()) {
                var unused = peer.thenAccept(answer -> {
                    if (!answer.version().isNone()) {
                        enough.complete(null);
                    }
                });
            }
        }
        BlockingWaitUtils.duringStart(threads, enough, stopped);
        for (var peer : peers.entrySet()) {
            if (peer.getValue().isDone() && peer.getValue().join().isOlderThan(CompatibilityVersion.LEVEL_10)) {
                throw new StartException(
                        StartException.Kind.REFUSED,
                        MemberIds.nameOf(peer.getKey()) + " at " + file.peers().get(peer.getKey())
                                + " runs a release of Coracle below level 10. Take a backup, stop all members, and then"
                                + " start this release. Or first upgrade them one at a time to release 9, and then to release 10");
            }
        }
    }

    /** Handles a {@link MemberVersionRpc} from another member. */
    public void handle(MemberVersionRpc.Request request, RpcResponder<MemberVersionRpc.Answer> responder) {
        long id = directory.member().id();
        if (request.id() != id) {
            responder.refuse(AddressedRequest.mistaken(id));
        } else {
            var unused = raise(request.floor()).thenAccept(responder::answer);
        }
    }

    /**
     * Durably raises the data directory's minimum version to {@code floor}. Does nothing if this member itself runs a
     * version below {@code floor}.
     */
    CompletableFuture<MemberVersionRpc.Answer> raise(CompatibilityVersion floor) {
        if (floor.isNone() || !own.covers(floor)) {
            return CompletableFuture.completedFuture(
                    new MemberVersionRpc.Answer(own, "", window.remaining().toMillis()));
        }
        CompletableFuture<MemberVersionRpc.Answer> answer = new CompletableFuture<>();
        CompletableFuture<MemberVersionRpc.Answer> waiting = writes.putIfAbsent(floor, answer);
        if (waiting != null) {
            return waiting;
        }
        worker.execute(() -> {
            writes.remove(floor);
            answer.complete(new MemberVersionRpc.Answer(own, write(floor)));
        });
        return answer;
    }

    /**
     * Writes a new minimum version to the data directory, and returns an empty string on success. Otherwise returns the
     * reason why the minimum is not guaranteed yet. For example, this member may be adding a node that has not received
     * the new minimum.
     */
    private String write(CompatibilityVersion floor) {
        if (directory.member().state() == ClusterIdentityFile.State.NEW) {
            // This member has not finished its first start, so a process with another data directory may still take
            // over its ID. A minimum version that is recorded in this directory would not apply to that process.
            return "has not finished its first start";
        }
        try {
            directory.raiseFloor(floor);
        } catch (StorageException e) {
            LOG.warn("the required version cannot be recorded: {}", e.getMessage());
            return "cannot write to its disk";
        }
        return additions.get() > 0 ? "is adding a member" : "";
    }

    /**
     * Handles the minimum version that the cluster requires according to the applied log. Throws if this member runs a
     * lower version, which stops the member. Also raises the data directory's minimum version if it is lower, which
     * happens if the directory is an old copy or was restored by an older tool. Called on the applier thread.
     */
    public void onRequired(CompatibilityVersion required) {
        if (!own.covers(required)) {
            throw new IllegalStateException("the cluster requires " + required + ", and this member has "
                    + own.shortOf(required) + ": start that version or a newer one");
        }
        if (!directory.member().floor().covers(required)) {
            var unused = raise(required);
        }
    }

    @Override
    public <T> void admit(
            SortedMap<Long, String> newcomers, long deadlineNanos, Reply<T> reply, Consumer<Reply<T>> change) {
        if (newcomers.isEmpty()) {
            change.accept(reply);
            return;
        }
        additions.incrementAndGet();
        Reply<T> counted = ReplyCallbackFactory.of(
                result -> {
                    additions.decrementAndGet();
                    reply.done(result);
                },
                failure -> {
                    additions.decrementAndGet();
                    reply.failed(failure);
                });
        CompatibilityVersion floor = directory
                .member()
                .floor()
                .max(membership.get().table().required())
                .max(CompatibilityVersion.LEVEL_10);
        if (directory.member().dialect() != Dialect.NATIVE) {
            change.accept(counted);
            return;
        }
        calls.collect(newcomers.keySet(), id -> calls.ask(id, newcomers.get(id), floor), deadlineNanos, answers -> {
            if (CompatibilityVersion.LEVEL_11.covers(floor)) {
                // A node may be added before it runs. If it then has a lower level, it stops at the cluster's
                // requirement.
                answers.values().removeIf(answer -> !answer.isOlderThan(floor));
            }
            String obstacles = MemberVersionRpc.obstacles(answers, floor);
            String text = "the cluster requires " + floor + ", and " + obstacles;
            if (obstacles.isEmpty()) {
                change.accept(counted);
            } else if (answers.values().stream().anyMatch(answer -> answer.isOlderThan(floor))) {
                counted.failed(ReplyCallbackFactory.refused(text + ": upgrade it before it joins"));
            } else {
                counted.failed(ReplyCallbackFactory.failure(Failure.Kind.CHANGE_PENDING, text));
            }
        });
    }
}
