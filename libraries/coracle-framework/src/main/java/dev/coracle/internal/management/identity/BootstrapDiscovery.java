package dev.coracle.internal.management.identity;

import dev.coracle.Member;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Empty;
import dev.coracle.internal.management.identity.BootstrapProbeResult.Founder;
import dev.coracle.internal.management.identity.BootstrapProbeResult.InCluster;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.MemorySnapshotStore;
import dev.coracle.node.transport.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a process with an empty data directory bootstraps a new cluster or joins an existing one. All members
 * are configured with the same list of founders (initial members). The process polls all founders repeatedly, on the
 * thread that starts the member, and each such poll is called a round. The following rules hold despite crashes, delays
 * and lost directories:
 *
 * <ol>
 *   <li><b>No member ID is used twice.</b> A new cluster records the incarnation (data directory ID) of each founder.
 *       Only the directory with the recorded incarnation may take that founder's member ID. Any other directory must
 *       join the cluster, and so gets a new ID. An incarnation is made durable before it is reported, so a founder that
 *       crashes keeps its ID.
 *   <li><b>A cluster is bootstrapped only if all founders were empty at the same time.</b> The first founder alone
 *       makes this decision, after two rounds in which all founders reported empty directories with the same
 *       incarnations. One round is not enough, because one founder could become a member after responding, and another
 *       could lose its directory before responding.
 *   <li><b>A delayed response cannot revive an earlier cluster.</b> Once a process has reported an empty directory in
 *       the first founder's second round, it ignores the result of any round of its own that was in progress.
 * </ol>
 *
 * <p>If all founders lose their directories, only members that joined later still know of the cluster. Such a member
 * prevents a second cluster in two cases. One is that a founder finds it while polling the next pods of its Kubernetes
 * StatefulSet. The other is that it contacts a founder between the two rounds, which are at least one request timeout apart.
 * {@link VacantAddressCaller} keeps up this contact after the founders have been removed. If the contact comes too
 * late, {@link DuplicateClusterDetector} stops the second cluster.
 */
public final class BootstrapDiscovery implements AutoCloseable {
    /**
     * The result of the discovery: either bootstrap a cluster or join one. The process may act on this result only if
     * {@link #decide} then returns true.
     */
    public sealed interface Outcome {
        /**
         * The decision that this process bootstraps a new cluster, as one of its initial members.
         *
         * @param incarnations the data directory IDs of the initial members, in the order of {@code members}
         * @param level the lowest level among the initial members, or 0 if it is below 11
         */
        record Found(long clusterId, List<Member> members, List<Long> incarnations, int level) implements Outcome {}

        /** The decision to join an existing cluster through the members at these addresses. */
        record Join(List<String> addresses) implements Outcome {}
    }

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private static final long MIN_LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long MAX_LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** How long the JDK caches a failed lookup of a host name by default. */
    private static final Duration NEGATIVE_DNS_CACHE = Duration.ofSeconds(10);

    /**
     * Matches the address of a StatefulSet's first pod. The two capturing groups are the text before and after the
     * ordinal.
     */
    private static final Pattern FIRST_POD = Pattern.compile("([^.:]+-)0([.:].*)");

    /**
     * The number of extra Kubernetes StatefulSet pods to ask whether a cluster already exists. These are the pods whose
     * ordinals follow those of the initial members. With three initial members, pods 3 to 8 are asked.
     */
    private static final int LATER_PODS = 6;

    private final MemberConfiguration<?, ?, ?> settings;
    private final World world;
    private final World.Worker worker;
    private final CompletableFuture<StopReason> stopped;
    private final List<String> laterPods;

    /** How long all founders must have been empty, without a call from an existing cluster. */
    private final Duration quietPeriod;

    /** The identity of the removed member whose cluster this process rejoins, or null. */
    private final @Nullable ClusterIdentityFile former;

    private final BootstrapProbeResponder port;
    private final Network network;
    private final Caller caller;

    /**
     * The number of promises that this process had made when its latest poll began. A promise tells the bootstrapping
     * member that this data directory is empty. A further promise during the poll invalidates the poll's result,
     * because a new cluster may now include this process.
     */
    private long promises;

    /**
     * The initial members, if every poll since {@link #emptySinceNanos} has found all of their data directories empty.
     * Otherwise an empty list.
     */
    private List<Founder> emptyFounders = List.of();

    private long emptySinceNanos;
    private String status = "";
    private String loggedStatus = "";
    private long loggedNanos;

    /**
     * Opens the Raft port, so that other processes can query this one during the discovery. The data directory must be
     * empty.
     */
    public BootstrapDiscovery(
            MemberConfiguration<?, ?, ?> settings,
            World world,
            World.Worker worker,
            DataDirectory directory,
            CompletableFuture<StopReason> stopped)
            throws StartException, StorageException {
        this.settings = settings;
        this.world = world;
        this.worker = worker;
        this.stopped = stopped;
        laterPods = laterPods(settings.seedAddresses());
        // The names of removed machines may have stopped resolving, so the remaining members call them late.
        boolean mayResolveLate = settings.removeLostAfter != null
                && settings.seedAddresses().stream()
                        .anyMatch(address -> HostPort.parse(address, "address").isDnsName());
        quietPeriod = settings.requestTimeout.plus(mayResolveLate ? NEGATIVE_DNS_CACHE : Duration.ZERO);
        former = settings.removeLostAfter == null ? null : directory.formerMember();
        loggedNanos = world.clock().nanoTime() - MAX_LOG_INTERVAL_NANOS;
        while (directory.promisedIncarnation() == 0) {
            directory.setPromisedIncarnation(world.random().nextLong());
        }
        port = new BootstrapProbeResponder(settings, directory.promisedIncarnation(), directory.holdsFormerMember());
        network = bind(directory.promisedIncarnation());
        try {
            // Start the transport so that it reads incoming handshakes, which reveal whether members of an existing
            // cluster are calling.
            network.transport().start(port);
            caller = world.networks().caller(settings.channelCredentials, settings.kind);
        } catch (RuntimeException | Error e) {
            network.close();
            throw e;
        }
    }

    /**
     * Returns the addresses of the next StatefulSet pods, if the given initial members are named like the first pods of
     * a StatefulSet. Otherwise returns an empty list.
     */
    static List<String> laterPods(List<String> founders) {
        Matcher first = FIRST_POD.matcher(founders.get(0));
        if (!first.matches()) {
            return List.of();
        }
        int count = founders.size();
        List<String> pods = IntStream.range(0, count + LATER_PODS)
                .mapToObj(ordinal -> first.group(1) + ordinal + first.group(2))
                .toList();
        return founders.containsAll(pods.subList(0, count)) ? pods.subList(count, pods.size()) : List.of();
    }

    /**
     * Opens the Raft port. This process has no cluster ID yet, so it uses the data directory's random ID instead. The
     * transport therefore refuses every call that is addressed to a real cluster.
     */
    private Network bind(long incarnation) throws StartException {
        try {
            return world.networks()
                    .bind(new World.Binding(
                            Long.MAX_VALUE,
                            incarnation,
                            incarnation,
                            Dialect.NATIVE,
                            settings.raftAddress,
                            new MemorySnapshotStore(),
                            settings.maxSnapshotTransfers,
                            settings.snapshotBytesPerSecond,
                            new SplittableRandom(incarnation)::nextInt,
                            port,
                            port,
                            port,
                            null,
                            settings.serverCredentials,
                            settings.channelCredentials));
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.ADDRESS,
                    settings.name("raftAddress") + ": " + e.getMessage()
                            + ". It must be an address of this machine, with a free port",
                    e);
        }
    }

    /**
     * Polls the other configured processes until it is clear whether this process should bootstrap a new cluster or
     * join an existing one. Blocks the calling thread.
     */
    public Outcome next() throws StartException {
        while (true) {
            if (!status.isEmpty()) {
                CompletableFuture<Void> pause = new CompletableFuture<>();
                worker.schedule(() -> pause.complete(null), PAUSE_NANOS);
                await(pause);
            }
            promises = port.promises();
            boolean decisive =
                    !emptyFounders.isEmpty() && world.clock().nanoTime() - emptySinceNanos >= quietPeriod.toNanos();
            Outcome outcome = judge(ask(decisive), decisive);
            if (outcome != null) {
                return outcome;
            }
        }
    }

    /**
     * Commits to the last result of {@link #next}, and returns true. Returns false if that result has become outdated.
     * After a successful call, this process no longer tells other processes that its data directory is empty.
     */
    public boolean decide() {
        return port.decide(promises);
    }

    /**
     * Records what the discovery is waiting for. The text is logged and is reported to other processes that call this
     * one. It also appears in the error if the member's start is interrupted.
     */
    public void waitFor(String what) {
        status = "it is waiting for " + what;
        port.setStatus(status);
        settings.bootstrapStatusListener.accept(status);
        long sinceNanos = world.clock().nanoTime() - loggedNanos;
        if (sinceNanos >= (status.equals(loggedStatus) ? MAX_LOG_INTERVAL_NANOS : MIN_LOG_INTERVAL_NANOS)) {
            loggedStatus = status;
            loggedNanos += sinceNanos;
            LOG.info("{} has no data, and {}", settings.ownAddress(), status);
        }
    }

    private ClusterDiscoveryResponses ask(boolean decisive) throws StartException {
        Set<String> addresses = new LinkedHashSet<>(settings.seedAddresses());
        addresses.addAll(laterPods);
        addresses.addAll(port.suspects());
        addresses.addAll(former == null ? List.of() : former.otherAddresses());
        addresses.remove(settings.ownAddress());
        Map<String, CompletableFuture<BootstrapProbeResult>> calls = new LinkedHashMap<>();
        addresses.forEach(address -> calls.put(address, BootstrapProbeResult.ask(caller, address, decisive)));
        await(CompletableFuture.allOf(calls.values().toArray(CompletableFuture[]::new)));
        Map<String, BootstrapProbeResult> answers = new LinkedHashMap<>();
        calls.forEach((address, call) -> answers.put(address, call.join()));
        ClusterDiscoveryResponses survey = new ClusterDiscoveryResponses(
                port.presence(), settings.ignoreCluster, former == null ? 0 : former.clusterId(), answers);
        updateSuspects(survey);
        answers.put(settings.ownAddress(), port.presence());
        return survey;
    }

    private void updateSuspects(ClusterDiscoveryResponses survey) {
        survey.members().forEach((address, member) -> {
            port.suspect(address);
            member.peers().forEach(port::suspect);
        });
        survey.answers().forEach((address, answer) -> {
            boolean stranger = answer instanceof InCluster member && !survey.isOurs(member);
            if (stranger || answer instanceof Empty) {
                port.clear(address, stranger);
            }
        });
    }

    private @Nullable Outcome judge(ClusterDiscoveryResponses survey, boolean decisive) {
        List<Founder> emptyBefore = emptyFounders;
        emptyFounders = List.of();
        if (survey.clusters().size() > 1) {
            waitFor("an operator, since there are several clusters: " + survey.clusters()
                    + ". Empty the directories of the wrong one, or name it in " + settings.name("ignoreCluster"));
            return null;
        }
        Founder self = new Founder(settings.ownAddress(), survey.self().incarnation());
        for (InCluster member : survey.members().values()) {
            if (member.founders().contains(self)) {
                return found(member.clusterId(), member.founders(), member.foundingLevel());
            }
        }
        List<String> members = survey.joinAddresses(laterPods);
        if (!members.isEmpty()) {
            return new Outcome.Join(members);
        }
        if (settings.removeLostAfter != null && !survey.clusters().isEmpty()) {
            waitFor("an operator, since its cluster still runs, but at none of " + settings.name("founders") + ": "
                    + survey.clusters() + ". To rejoin it, replace that setting on one founder with "
                    + settings.name("join")
                    + ", set to such a member. To bootstrap a separate, empty cluster, set "
                    + settings.name("ignoreCluster") + " to \""
                    + survey.clusters().keySet().iterator().next() + "\" on all founders");
            return null;
        }
        List<String> obstacles = survey.obstacles(port.suspects());
        String decider = settings.seedAddresses().get(0);
        if (!obstacles.isEmpty()) {
            waitFor(String.join(", ", obstacles) + ". A cluster is bootstrapped only when all of "
                    + settings.name("founders") + " report that they are empty");
            return null;
        }
        if (!decider.equals(self.address())) {
            waitFor(decider + " to bootstrap the cluster");
            return null;
        }
        emptyFounders = survey.emptyFounders();
        if (!emptyFounders.equals(emptyBefore)) {
            emptySinceNanos = world.clock().nanoTime();
        } else if (decisive) {
            return found(
                    ClusterIds.founded(world.timeMillis(), world.random().nextLong()),
                    emptyFounders,
                    survey.lowestFounderLevel());
        }
        waitFor("an existing cluster to contact it for " + quietPeriod.toMillis()
                + " ms before it bootstraps a new one");
        return null;
    }

    private static Outcome found(long clusterId, List<Founder> founders, int level) {
        List<Member> members = new ArrayList<>();
        founders.forEach(founder -> members.add(Member.voter(members.size() + 1L, founder.address())));
        return new Outcome.Found(
                clusterId, members, founders.stream().map(Founder::incarnation).toList(), level);
    }

    private void await(CompletableFuture<?> step) throws StartException {
        try {
            BlockingWaitUtils.duringStart(world.threads(), step, stopped);
        } catch (StartException e) {
            throw status.isEmpty() ? e : new StartException(e.kind(), e.getMessage() + "; " + status, e.getCause());
        }
    }

    @Override
    public void close() {
        try (caller) {
            network.close();
        }
    }
}
