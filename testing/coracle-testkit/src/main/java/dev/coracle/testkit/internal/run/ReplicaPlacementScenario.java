package dev.coracle.testkit.internal.run;

import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.PlacementStatus;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.raft.ConfState;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.base.ViolationSink;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tests replica placement. This class gives each group a replication factor and each host a zone. During the faults it
 * acts as an operator who moves replicas, pauses moves, drains hosts and changes a replication factor. Afterward it
 * checks the final placement. Most runs also have a {@link TenantLifecycleScenario}.
 */
public final class ReplicaPlacementScenario {
    private static final List<Integer> HOSTS = List.of(3, 4, 4, 4, 4, 4, 5, 5, 5, 6, 6, 9);
    private static final int USUAL_REPLICAS = 3;
    private static final Duration STILL_TIME = Duration.ofNanos(6 * SimulationTimeouts.ELECTION_NANOS);

    /**
     * How many times to check whether the replicas of a healthy cluster have stopped moving and are correctly placed,
     * before reporting a violation. Each check first waits for {@link #STILL_TIME}.
     */
    private static final int MAX_LOOKS = 8;

    private static final String NOT_BEGUN = "planned moves do not begin: ";
    private static final Duration BACKUP_HOLD = Duration.ofSeconds(15);

    private static final int MAX_MOVES_PER_GROUP = 20;

    /** How long a host may keep the files of a restore whose client has become unresponsive. */
    private static final Duration RESTORE_EXPIRY = Duration.ofMinutes(10);

    private static final String AVOIDED = "the planner still avoids a host";

    /** The time limit for a call. It is long enough to drain a host with the maximum number of groups. */
    private static final Duration CALL_LIMIT =
            InspectionApiChecker.REPORT_TIMEOUT.plus(SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(8));

    private final SplittableRandom random;
    private final int hosts;
    private final int zones;

    /** Tracks the groups that the simulated operator creates at run time. Null if this run creates no such groups. */
    private final @Nullable TenantCommandChecker ledger;

    /**
     * The replication factor of each declared group or shard set, by name. A host reads these values when it starts. 0
     * means a replica on every host.
     */
    private final Map<String, Integer> replicaCounts = new TreeMap<>();

    /**
     * The name of the only group whose replication factor this scenario may change. The change happens at most once.
     * Each host picks up the new factor when it restarts, and {@code upgraded} lists the hosts that have done so.
     */
    private String changing = "";

    private @Nullable Set<Integer> upgraded;

    private boolean mayBePaused;
    private boolean over;

    public ReplicaPlacementScenario(SplittableRandom random) {
        this(random, null);
    }

    /**
     * Chooses the number of hosts and zones at random.
     *
     * @param violations receives violations that concern groups created at run time; null if the run creates no such
     *     groups
     */
    public ReplicaPlacementScenario(SplittableRandom random, @Nullable ViolationSink violations) {
        this.random = random;
        hosts = HOSTS.get(random.nextInt(HOSTS.size()));
        zones = List.of(0, 2, 3, 3).get(random.nextInt(4));
        ledger = violations == null || random.nextInt(4) == 0 ? null : new TenantCommandChecker(violations);
    }

    /** Returns the initial number of hosts for the run. */
    public int hosts() {
        return hosts;
    }

    private String zoneOf(int host) {
        return zones == 0 ? "host-" + host : "zone-" + host % zones;
    }

    /** Configures a host for this scenario. Called each time the host starts. */
    public void configure(int host, RaftHostBuilder builder) {
        if (zones > 0) {
            builder.zone(zoneOf(host));
        }
        if (ledger != null) {
            TenantStateMachine.TYPES.keySet().forEach(type -> builder.type(TenantStateMachine.type(type, ledger)));
        }
        if (upgraded != null) {
            upgraded.add(host);
        }
    }

    /**
     * Chooses the replication factor of a declared group or shard set. The first group that is not a shard is special:
     * in half of the runs, it starts with a replica on every host.
     */
    public void declare(String name, List<? extends HostedGroupTracker<?, ?>> groups) {
        boolean changes = changing.isEmpty() && groups.get(0).name().equals(name);
        changing = changes ? name : changing;
        int replicas = changes && random.nextBoolean() ? 0 : USUAL_REPLICAS;
        replicaCounts.put(name, replicas);
        groups.forEach(group -> group.setReplicaCounts(Set.of(replicas)));
    }

    public <C, R extends @Nullable Object, S extends StateMachine<C, R>> GroupType<C, R, S> withReplicas(
            GroupType<C, R, S> type) {
        int replicas = replicaCounts.getOrDefault(type.name(), 0);
        return replicas == 0 ? type : type.replicas(replicas);
    }

    public Run on(
            MultiGroupCluster cluster,
            SimulatedOperator operator,
            CommonSimulationSteps steps,
            BooleanSupplier isInTrial) {
        return new Run(cluster, operator, steps, isInTrial);
    }

    /** One execution of the replica placement scenario on a running cluster. */
    public final class Run {
        private final MultiGroupCluster cluster;
        private final SimulationEnvironment processes;
        private final SimulatedOperator operator;
        private final CommonSimulationSteps steps;
        private final BooleanSupplier isInTrial;
        private final RemoteClient<HostClient> remote;
        private final @Nullable TenantLifecycleScenario tenants;

        /** Whether the cluster has ever had fewer voting hosts than a group's replication factor. */
        private boolean wasShort;

        private int movesAfterFaults;

        private Run(
                MultiGroupCluster cluster,
                SimulatedOperator operator,
                CommonSimulationSteps steps,
                BooleanSupplier isInTrial) {
            this.cluster = cluster;
            this.processes = cluster.processes();
            this.operator = operator;
            this.steps = steps;
            this.isInTrial = isInTrial;
            remote = new RequestSenderFactory(cluster).remote();
            tenants = ledger == null
                    ? null
                    : new TenantLifecycleScenario(
                            cluster, operator, new RequestSenderFactory(cluster).remote(), ledger, random.split());
        }

        public void begin() {
            wasShort = operator.voters().size() < USUAL_REPLICAS;
            cluster.setAtLostVote(voters -> wasShort |= voters.size() < USUAL_REPLICAS);
            for (HostedGroupTracker<?, ?> group : cluster.hostedGroups()) {
                group.setAtVoters(voters -> checkZones(group, voters));
                group.setAtLostVote(voters -> {
                    if (over
                            && ++movesAfterFaults
                                    > MAX_MOVES_PER_GROUP
                                            * cluster.hostedGroups().size()) {
                        processes.violated(
                                Invariant.PLACEMENT_SETTLES,
                                movesAfterFaults + " replicas have moved since the faults: " + cluster);
                    }
                    if (voters.size() < USUAL_REPLICAS && !wasShort && group.isAssigned()) {
                        processes.violated(
                                Invariant.MOVES_ADD_FIRST,
                                group.name() + " is left with the voters " + voters + ": " + cluster);
                    }
                });
            }
            actLater();
            if (tenants != null) {
                tenants.actLater();
            }
        }

        /**
         * Checks that a group in a cluster with three zones never has more than three voters. With four voters, one
         * zone would contain two of them, and losing that zone would leave no majority.
         */
        private void checkZones(HostedGroupTracker<?, ?> group, List<Long> voters) {
            if (zones == 3 && !group.name().equals(changing) && voters.size() > USUAL_REPLICAS) {
                processes.violated(
                        Invariant.ZONES_ARE_DISPENSABLE,
                        group.name() + " has the voters " + voters + " in three zones: " + cluster);
            }
        }

        private void actLater() {
            processes.after(Duration.ofNanos(random.nextLong(3 * SimulationTimeouts.ELECTION_NANOS)), () -> {
                long lost = operator.lostId();
                if (lost != 0
                        && operator.voters().size()
                                <= replicaCounts.values().stream()
                                        .mapToInt(count -> count)
                                        .max()
                                        .orElse(0)) {
                    // Remove the host with removeLost(). An ordinary removal would be refused, because no other host
                    // could take over its replicas.
                    var unused = call("removeLost/1", client -> client.removeLost(lost));
                }
                if (!over) {
                    act(random.nextInt(processes.hosts()));
                }
                if (!over || lost != 0) {
                    actLater();
                }
            });
        }

        private void act(int host) {
            HostedGroupTracker<?, ?> group = cluster.hostedGroups()
                    .get(random.nextInt(cluster.hostedGroups().size()));
            RaftHost started = cluster.host(host);
            switch (random.nextInt(16)) {
                case 0 -> checkStatus(call("placement/0", HostClient::placement));
                case 1 -> {
                    if (started != null) {
                        checkStatus(cluster.call(host, "RaftHost.placement/0", started::placement));
                    }
                }
                case 2 -> {
                    mayBePaused = true;
                    var unused = call("pauseMoves/0", HostClient::pauseMoves);
                }
                case 3, 4, 5 -> {
                    if (mayBePaused) {
                        var unused = call("resumeMoves/0", HostClient::resumeMoves);
                    }
                }
                case 6 -> {
                    if (started != null && operator.canLoseVoters(1)) {
                        CompletableFuture<?> drained = host % 2 == 0
                                ? call("drain/1", client -> client.drain(started.id()))
                                : cluster.calls()
                                        .make(
                                                cluster.processes().process(host),
                                                "RaftHost.drain/1",
                                                CALL_LIMIT,
                                                () -> started.drain(started.id()));
                        operator.onVoterReduction(drained);
                    }
                }
                case 7 -> changeReplicaCount();
                case 15 -> {
                    var unused = call("cancelMove/1", client -> client.cancelMove(group.name()));
                }
                case 8 -> {
                    if (!isInTrial.getAsBoolean() && random.nextInt(3) == 0) {
                        cutPower(zoneOf(host));
                    }
                }
                default -> {
                    List<Integer> sources = group.among(
                            IntStream.range(0, processes.hosts()).boxed().toList());
                    long from = sources.isEmpty() ? 0 : cluster.id(sources.get(random.nextInt(sources.size())));
                    var unused = call("move/3", client -> client.move(group.name(), from, cluster.id(host)));
                }
            }
        }

        private <T extends @Nullable Object> CompletableFuture<T> call(
                String name, Function<HostClient, CompletableFuture<T>> request) {
            remote.discardIfUnanswered();
            HostClient client = remote.get();
            return cluster.calls()
                    .make(remote.process(), "HostClient." + name, CALL_LIMIT, () -> request.apply(client));
        }

        private void checkStatus(CompletableFuture<PlacementStatus> call) {
            cluster.calls()
                    .onEnd(
                            call,
                            status -> {
                                int replicas = status.groups().stream()
                                        .mapToInt(group -> group.hosts().size())
                                        .sum();
                                if (status.hosts().stream()
                                                .mapToInt(PlacementStatus.Host::replicas)
                                                .sum()
                                        > replicas) {
                                    processes.violated(
                                            Invariant.OWN_INVARIANTS, "a status contradicts itself: " + status);
                                }
                            },
                            failure -> {});
        }

        private void changeReplicaCount() {
            if (upgraded == null) {
                int before = Objects.requireNonNull(replicaCounts.get(changing));
                int after = before == 0 ? USUAL_REPLICAS : USUAL_REPLICAS + 1;
                processes.note("hosts that start from now on want " + after + " replicas of " + changing);
                replicaCounts.put(changing, after);
                cluster.group(changing).setReplicaCounts(Set.of(before, after));
                upgraded = new HashSet<>();
            }
        }

        private void cutPower(String zone) {
            processes.note("the power of " + zone + " is cut");
            IntStream.range(0, processes.hosts())
                    .filter(host -> zoneOf(host).equals(zone) && processes.isUp(host))
                    .forEach(processes::crash);
        }

        /**
         * Resumes replica moves, and completes the change of the replication factor. Called after the faults have
         * ended.
         */
        public void end() {
            over = true;
            Set<Integer> started = upgraded;
            if (started != null) {
                IntStream.range(0, processes.hosts())
                        .filter(host -> !started.contains(host) && processes.isUp(host))
                        .forEach(processes::kill);
            }
            Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
            while (mayBePaused) {
                CommonSimulationSteps.require(
                        Invariant.RECOVERY,
                        processes.time().compareTo(end) < 0,
                        "the moves cannot be resumed: " + cluster);
                operator.repair();
                processes.run(CommonSimulationSteps.STEP);
                boolean isAlone = cluster.calls().pending().stream()
                        .noneMatch(name -> name.toString().contains("pauseMoves"));
                CompletableFuture<?> resumed = call("resumeMoves/0", HostClient::resumeMoves);
                mayBePaused =
                        !processes.runUntilDone(resumed, CALL_LIMIT) || resumed.isCompletedExceptionally() || !isAlone;
            }
            if (tenants != null) {
                tenants.end();
            }
        }

        /** Waits until the replicas are where they should be, and have stayed there for a while. */
        public void awaitRest() {
            cluster.group(changing).setReplicaCounts(Set.of(Objects.requireNonNull(replicaCounts.get(changing))));
            Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
            int looks = 0;
            Duration heldUntil = processes.time().plus(BACKUP_HOLD);
            // If the final request of a backup or a restore is lost, the hosts keep that operation's files until a
            // timeout expires. So leftover files are not a violation before that timeout.
            boolean mayExpire = cluster.calls().made().stream()
                    .anyMatch(call -> call.contains(".backup") || call.contains(".restore"));
            for (String flaw = watch(end); !flaw.isEmpty(); flaw = watch(end)) {
                if (mayExpire && flaw.contains("files")) {
                    mayExpire = false;
                    // Wait for the leftover files to expire. Pause the hosts meanwhile, because simulating their
                    // heartbeats for that long would cost twenty times as much as a whole normal run.
                    IntStream.range(0, processes.hosts()).forEach(host -> processes.pause(host, RESTORE_EXPIRY));
                    processes.run(RESTORE_EXPIRY);
                    end = end.plus(RESTORE_EXPIRY);
                    continue;
                }
                // Replicas cannot move during a backup. If the backup's client was disconnected, the moves stay blocked
                // for the duration BACKUP_HOLD.
                boolean mayBeHeld =
                        flaw.startsWith(NOT_BEGUN) && processes.time().compareTo(heldUntil) < 0;
                looks += flaw.equals(AVOIDED) || mayBeHeld ? 0 : 1;
                CommonSimulationSteps.require(
                        flaw.contains("files") ? Invariant.MOVES_LEAVE_NOTHING : Invariant.PLACEMENT_SETTLES,
                        looks < MAX_LOOKS && processes.time().compareTo(end) < 0,
                        flaw + ": " + cluster);
            }
        }

        /**
         * Watches the placement for a while, and describes what is still wrong. Returns the empty string if the
         * placement has settled.
         */
        private String watch(Duration end) {
            steps.recover(end.plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
            List<List<Long>> before = members();
            processes.run(STILL_TIME);
            CompletableFuture<PlacementStatus> call = call("placement/0", HostClient::placement);
            if (!processes.runUntilDone(call, CALL_LIMIT) || call.isCompletedExceptionally()) {
                return "there is no status: " + call;
            } else if (!operator.isHealthy() || !members().equals(before)) {
                return "replicas still move";
            }
            PlacementStatus status = call.join();
            if (status.paused()) {
                // Moves are paused again, because a delayed pauseMoves request took effect after the last resumeMoves
                // request. Resume them once more.
                var unused = call("resumeMoves/0", HostClient::resumeMoves);
                return "moves are paused";
            } else if (status.obstacles().stream().anyMatch(obstacle -> obstacle.contains("has failed"))) {
                return AVOIDED;
            } else if (status.moving().isEmpty() && !status.planned().isEmpty()) {
                return NOT_BEGUN + status;
            }
            boolean isShort = replicaCounts.values().stream()
                    .anyMatch(count -> count > operator.voters().size());
            if (status.moving().stream().anyMatch(move -> move.to() != 0 || !isShort)
                    || !status.planned().isEmpty()
                    || status.obstacles().isEmpty() == isShort) {
                return "the status is " + status;
            }
            return Stream.concat(
                            replicaCounts.keySet().stream().map(this::unevenness),
                            operator.voters().stream().map(this::strayFiles))
                    .filter(flaw -> !flaw.isEmpty())
                    .findFirst()
                    .orElse("");
        }

        private List<List<Long>> members() {
            return cluster.hostedGroups().stream()
                    .map(group -> group.among(operator.voters()).stream()
                            .map(group::id)
                            .toList())
                    .toList();
        }

        /**
         * Checks that the replicas of a declared group or shard set are spread evenly across the hosts. Returns a
         * description of the imbalance, or an empty string if there is none. Hosts are compared only with hosts in the
         * same zone, because zones may have different numbers of hosts.
         */
        private String unevenness(String declaration) {
            Map<String, IntSummaryStatistics> shares = operator.voters().stream()
                    .collect(Collectors.groupingBy(
                            host -> zones == 0 ? "" : zoneOf(host),
                            TreeMap::new,
                            Collectors.summarizingInt(host -> (int) cluster.hostedGroups().stream()
                                    .filter(group -> group.name().startsWith(declaration) && group.member(host) != null)
                                    .count())));
            return shares.values().stream().allMatch(share -> share.getMax() - share.getMin() <= 1)
                    ? ""
                    : "the shares of " + declaration + " are " + shares;
        }

        private String strayFiles(int host) {
            Path root = MemberFilePaths.replica(0);
            Path groups = Objects.requireNonNull(root.getParent());
            Set<Path> found = new TreeSet<>();
            processes.host(host).disk().durableNames(groups).forEach(name -> found.add(groups.resolve(name)));
            found.remove(root);
            cluster.hostedGroups().stream()
                    .filter(group -> group.member(host) != null)
                    .forEach(group -> found.remove(group.directory(host)));
            found.removeIf(path -> !exists(host, path));
            return found.isEmpty() ? "" : "host " + host + " keeps the files " + found;
        }

        private boolean exists(int host, Path path) {
            try {
                return processes.host(host).disk().process().exists(path);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Runs a {@link SimulatedKubernetesRollout}. With a probability of one half, replica moves are paused first. */
        void rollOut() {
            if (random.nextBoolean()) {
                processes.runUntilDone(call("pauseMoves/0", HostClient::pauseMoves), CALL_LIMIT);
            }
            // The scenario reports a violation if too many replicas move after the faults have ended. The rollout
            // legitimately moves replicas, so reset the count.
            movesAfterFaults = 0;
            new SimulatedKubernetesRollout(cluster, steps, random).run();
        }

        /**
         * Starts moving a replica between two hosts of the given zone, if possible. Runs the simulation until the group
         * has made one to three of the move's configuration changes, and then returns without waiting for the move to
         * finish.
         */
        private void beginMoveWithin(List<Integer> zone) {
            HostedGroupTracker<?, ?> group = cluster.hostedGroups()
                    .get(random.nextInt(cluster.hostedGroups().size()));
            List<Integer> sources = group.among(zone);
            List<Integer> targets =
                    zone.stream().filter(host -> !sources.contains(host)).toList();
            if (sources.isEmpty() || targets.isEmpty()) {
                return;
            }
            var unused = call(
                    "move/3",
                    client -> client.move(group.name(), cluster.id(sources.get(0)), cluster.id(targets.get(0))));
            for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                ConfState before = MaintenanceQuorumChecker.newestView(group).configuration();
                processes.runUntil(
                        () -> !MaintenanceQuorumChecker.newestView(group)
                                .configuration()
                                .equals(before),
                        STILL_TIME);
            }
        }

        /**
         * Cuts the power of a zone while a replica is being moved, and checks that each group with three replicas still
         * gets a leader.
         */
        void loseZone() {
            List<Integer> voters = operator.voters();
            if (zones != 3
                    || voters.stream()
                                    .map(ReplicaPlacementScenario.this::zoneOf)
                                    .distinct()
                                    .count()
                            < zones) {
                return;
            }
            String zone = zoneOf(random.nextInt(zones));
            beginMoveWithin(
                    voters.stream().filter(host -> zoneOf(host).equals(zone)).toList());
            cutPower(zone);
            // Wait long enough for any leader that has lost its majority to step down.
            processes.run(STILL_TIME);
            for (HostedGroupTracker<?, ?> group : cluster.hostedGroups()) {
                if (Objects.equals(replicaCounts.get(group.name().split("/", -1)[0]), USUAL_REPLICAS)) {
                    CommonSimulationSteps.require(
                            Invariant.ZONES_ARE_DISPENSABLE,
                            processes.runUntil(
                                    () -> group.among(voters).size() == USUAL_REPLICAS - 1,
                                    SimulationTimeouts.RECOVERY_LIMIT.dividedBy(10)),
                            group.name() + " has no leader with two voters: " + cluster);
                }
            }
            steps.recover(
                    processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
        }
    }
}
