package dev.coracle.internal.requests.version;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberAddressTracker;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Tracks the version that each other member last reported. {@link ClusterMinimumVersionRaiser} does not rely on these
 * values, because a member may have been downgraded after its report. Thread-safe.
 */
public final class MemberVersionTracker implements MemberVersionProvider {
    /**
     * The interval at which the other members are asked for their versions, in election timeouts. A member's version
     * can change when it restarts. Polling is needed because two followers may have no connection to each other, and so
     * would not notice each other's restart.
     */
    private static final int ELECTION_TIMEOUTS_PER_POLL = 3;

    private final CompatibilityVersion own;
    private final DeferredRaftNodeReference node;
    private final Supplier<Membership> membership;
    private final DataDirectory directory;
    private final MemberAddressTracker contacts;
    private final RollbackWindow window;
    private final MemberVersionRpc calls;
    private final World.Worker worker;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;

    private final Map<Long, CompatibilityVersion> stated = new ConcurrentHashMap<>();
    private final Map<Long, CompletableFuture<MemberVersionRpc.Answer>> asking = new ConcurrentHashMap<>();

    public MemberVersionTracker(
            MemberConfiguration<?, ?, ?> settings,
            DeferredRaftNodeReference node,
            Supplier<Membership> membership,
            DataDirectory directory,
            MemberAddressTracker contacts,
            RollbackWindow window,
            MemberVersionRpc calls,
            World.Worker worker,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing) {
        this.own = settings.version();
        this.node = node;
        this.membership = membership;
        this.directory = directory;
        this.contacts = contacts;
        this.window = window;
        this.calls = calls;
        this.worker = worker;
        this.timer = timer;
        this.timing = timing;
    }

    @Override
    public CompatibilityVersion own() {
        return own;
    }

    @Override
    public CompatibilityVersion required() {
        CompatibilityVersion logged = membership.get().table().required();
        int founding = directory.member().foundingLevel();
        return logged.level() >= founding ? logged : logged.max(new CompatibilityVersion(founding, 0));
    }

    @Override
    public Duration rollbackRemaining() {
        return window.remaining();
    }

    @Override
    public int lowestApplicationVersion() {
        int lowest = node.hasReplayed() ? own.application() : 0;
        for (long id : others()) {
            lowest = Math.min(
                    lowest, stated.getOrDefault(id, CompatibilityVersion.NONE).application());
        }
        return Math.max(lowest, required().application());
    }

    @Override
    public boolean isMajorityKnown() {
        List<Long> voters = membership.get().configuration().voters();
        long known = voters.stream()
                .filter(id -> id == node.id() || stated.containsKey(id))
                .count();
        return node.hasReplayed() && known > voters.size() / 2;
    }

    @Override
    public OptionalLong anyOnHeap() {
        return others().stream()
                .filter(id -> !stated.getOrDefault(id, CompatibilityVersion.CHECKPOINTS)
                        .covers(CompatibilityVersion.CHECKPOINTS))
                .mapToLong(Long::longValue)
                .findFirst();
    }

    /**
     * Returns the IDs of the other members. The result includes the peers in the cluster file, because a new member may
     * not yet have applied the log entries that list the members.
     */
    private SortedSet<Long> others() {
        MemberTable table = membership.get().table();
        SortedSet<Long> ids = MemberIds.sorted(table.members().keySet());
        ids.addAll(directory.member().peers().keySet());
        ids.removeIf(id -> id == node.id() || table.removed().contains(id));
        return ids;
    }

    private boolean needsAnswers() {
        return directory.member().dialect() == Dialect.NATIVE
                && !node.hasStopped()
                && (own.application() > required().application() || own.hasCheckpointsUnlike(required()));
    }

    /**
     * Asks the other members for their versions, and repeats this periodically until {@code needsAnswers()} returns
     * false.
     */
    public void poll() {
        if (needsAnswers()) {
            for (long id : others()) {
                var unused = ask(id);
            }
            worker.schedule(this::poll, ELECTION_TIMEOUTS_PER_POLL * timing.electionNanos());
        }
    }

    /**
     * Requests a member's version again after it has connected, because it may have restarted with a different version.
     */
    public void connected(long id) {
        asking.remove(id);
        if (needsAnswers()) {
            timer.schedule(
                    () -> {
                        var unused = ask(id);
                    },
                    0);
        }
    }

    private CompletableFuture<MemberVersionRpc.Answer> ask(long id) {
        CompletableFuture<MemberVersionRpc.Answer> result = new CompletableFuture<>();
        CompletableFuture<MemberVersionRpc.Answer> running = asking.putIfAbsent(id, result);
        if (running != null) {
            return running;
        }
        var unused = calls.ask(id, contacts.addressOf(id), CompatibilityVersion.NONE)
                .thenAccept(answer -> {
                    CompatibilityVersion version = answer.version();
                    if (!version.isNone()) {
                        stated.put(id, version);
                    }
                    asking.remove(id, result);
                    result.complete(answer);
                });
        return result;
    }
}
