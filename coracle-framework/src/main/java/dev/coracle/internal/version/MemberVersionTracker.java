package dev.coracle.internal.version;

import dev.coracle.World;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.base.FrameworkLogging;
import dev.coracle.internal.base.MemberIds;
import dev.coracle.internal.directory.ClusterIdentityFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.local.DeferredRaftNodeReference;
import dev.coracle.internal.local.MemberAddressTracker;
import dev.coracle.internal.request.RetryAndDeadlineScheduler;
import dev.coracle.internal.settings.CompatibilityVersion;
import dev.coracle.internal.settings.MemberConfiguration;
import dev.coracle.internal.settings.MemberTiming;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import dev.coracle.node.StorageException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the version that each other member last reported. {@link ClusterMinimumVersionRaiser} does not rely on these
 * values, because a member may have been downgraded after its report. Thread-safe.
 */
public final class MemberVersionTracker implements MemberVersionProvider {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /**
     * The interval at which the other members are asked for their versions, in election timeouts. A member's version
     * can change when it restarts. Polling is needed because two followers may have no connection to each other, and so
     * would not notice each other's restart.
     */
    private static final int ELECTION_TIMEOUTS_PER_POLL = 3;

    private final CompatibilityVersion own;
    private final boolean usesLevels;
    private final DeferredRaftNodeReference node;
    private final Supplier<Membership> membership;
    private final DataDirectory directory;
    private final MemberAddressTracker contacts;
    private final MemberVersionRpc calls;
    private final World.Worker worker;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;

    private final Map<Long, CompatibilityVersion> stated = new ConcurrentHashMap<>();
    private final Map<Long, CompletableFuture<MemberVersionRpc.Answer>> asking = new ConcurrentHashMap<>();

    /** The members whose version has been requested since they last connected, whether or not they responded. */
    private final Set<Long> asked = ConcurrentHashMap.newKeySet();

    public MemberVersionTracker(
            MemberConfiguration<?, ?, ?> settings,
            DeferredRaftNodeReference node,
            Supplier<Membership> membership,
            DataDirectory directory,
            MemberAddressTracker contacts,
            MemberVersionRpc calls,
            World.Worker worker,
            RetryAndDeadlineScheduler timer,
            MemberTiming timing) {
        this.own = settings.version();
        this.usesLevels = settings.commandLevel != null;
        this.node = node;
        this.membership = membership;
        this.directory = directory;
        this.contacts = contacts;
        this.calls = calls;
        this.worker = worker;
        this.timer = timer;
        this.timing = timing;
        directory
                .firstLevelMembers()
                .forEach(id -> stated.put(id, new CompatibilityVersion(CompatibilityVersion.FIRST_LEVEL, 0)));
    }

    @Override
    public CompatibilityVersion own() {
        return own;
    }

    @Override
    public CompatibilityVersion required() {
        return membership.get().table().required();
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
                && (own.application() > required().application()
                        || own.hasCheckpointsUnlike(required())
                        || (usesLevels && required().isNone()));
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
        asked.remove(id);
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
                    if (!version.isNone() && !version.equals(stated.put(id, version))) {
                        worker.execute(this::persist);
                    }
                    if (asking.remove(id, result)) {
                        asked.add(id);
                    }
                    result.complete(answer);
                });
        return result;
    }

    /**
     * Saves in the data directory the IDs of the members that run a release with the oldest data format (format level
     * 1). After a restart, this member then still refuses commands that those members could not apply, even if they are
     * down and cannot be asked.
     */
    private void persist() {
        try {
            directory.setFirstLevelMembers(MemberIds.sorted(stated.keySet()).stream()
                    .filter(id ->
                            stated.getOrDefault(id, CompatibilityVersion.NONE).level()
                                    == CompatibilityVersion.FIRST_LEVEL)
                    .filter(id -> !membership.get().table().removed().contains(id))
                    .toList());
        } catch (StorageException e) {
            LOG.warn("the levels of the other members cannot be recorded: {}", e.getMessage());
        }
    }

    @Override
    public void unlessAnyIsOlder(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable send) {
        if (directory.member().dialect() != Dialect.NATIVE) {
            send.run();
        } else if (node.hasStopped()) {
            reply.failed(node.notRunning());
        } else if (timing.nanoTime() - deadlineNanos >= 0) {
            reply.failed(CommandVersionGate.refusal(needed, "the members could not be asked in time"));
        } else if (!node.hasReplayed()) {
            timer.schedule(
                    () -> unlessAnyIsOlder(needed, deadlineNanos, reply, send),
                    Math.max(0, Math.min(timing.tickNanos(), deadlineNanos - timing.nanoTime())));
        } else {
            askDoubtful(needed, deadlineNanos, reply, send);
        }
    }

    private void askDoubtful(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable send) {
        SortedSet<Long> doubtful = others();
        doubtful.removeIf(
                id -> asked.contains(id) && stated.getOrDefault(id, needed).covers(needed));
        if (doubtful.isEmpty()) {
            send.run();
            return;
        }
        calls.collect(doubtful, this::ask, deadlineNanos, answers -> {
            answers.replaceAll((id, answer) -> new MemberVersionRpc.Answer(stated.getOrDefault(id, needed), ""));
            String obstacles = MemberVersionRpc.obstacles(answers, needed);
            if (obstacles.isEmpty()) {
                unlessAnyIsOlder(needed, deadlineNanos, reply, send);
            } else {
                reply.failed(CommandVersionGate.refusal(needed, obstacles));
            }
        });
    }

    @Override
    public void askFounders(Consumer<Optional<CompatibilityVersion>> next) {
        ClusterIdentityFile self = directory.member();
        if (self.dialect() != Dialect.NATIVE
                || (self.isFirstMember() && self.founding().founders() == 0)) {
            next.accept(Optional.of(CompatibilityVersion.NONE));
            return;
        }
        long deadlineNanos = timing.nanoTime() + Math.min(timing.electionNanos(), timing.requestNanos() / 4);
        calls.collect(others(), this::ask, deadlineNanos, answers -> {
            answers.put(node.id(), new MemberVersionRpc.Answer(own, "", self.founding()));
            next.accept(foundingVersion(answers.values()));
        });
    }

    private Optional<CompatibilityVersion> foundingVersion(Collection<MemberVersionRpc.Answer> answers) {
        if (answers.stream().anyMatch(answer -> answer.isOlderThan(CompatibilityVersion.RECORDED_EFFECTS))) {
            return Optional.of(CompatibilityVersion.NONE);
        }
        if (answers.stream().anyMatch(answer -> answer.version().isNone())) {
            return Optional.empty();
        }
        List<ClusterIdentityFile.Founding> founders = answers.stream()
                .map(MemberVersionRpc.Answer::founding)
                .filter(founding -> founding.founders() > 0)
                .toList();
        if (founders.isEmpty() || founders.size() != founders.get(0).founders()) {
            return node.hasReplayed() ? Optional.of(CompatibilityVersion.NONE) : Optional.empty();
        }
        int level = Stream.concat(
                        founders.stream().map(ClusterIdentityFile.Founding::level),
                        answers.stream().map(answer -> answer.version().level()))
                .reduce(CompatibilityVersion.LEVEL, Math::min);
        return Optional.of(new CompatibilityVersion(level, false, 0));
    }
}
