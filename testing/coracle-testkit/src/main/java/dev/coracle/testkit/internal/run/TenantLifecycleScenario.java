package dev.coracle.testkit.internal.run;

import dev.coracle.GroupRestore;
import dev.coracle.GroupStatus;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates, uses, deletes, repairs, recovers and restores {@link TenantStateMachine} groups during the faults of a
 * {@link ReplicaPlacementScenario}. Afterward it reads and deletes all of them, so that the placement scenario can
 * check that nothing is left behind.
 */
final class TenantLifecycleScenario {
    /**
     * The names of the groups that are repeatedly deleted and recreated. The group {@code HUB} sends its messages to
     * these groups.
     */
    private static final List<String> REUSED = List.copyOf(TenantStateMachine.TYPES.keySet());

    /** The name of the group that sends messages to the other groups. The backup test also uses this group. */
    private static final String HUB = "hub";

    private static final String COPY = "copy";

    /** The name of the group whose replicas are deliberately broken, and then repaired or recovered. */
    private static final String FRAGILE = "fragile";

    static final List<String> NAMES =
            Stream.concat(REUSED.stream(), Stream.of(HUB, COPY, FRAGILE)).toList();
    private static final Duration CALL_LIMIT = SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(2);

    /**
     * A client for one group name, and the process in which the client runs.
     *
     * @param groups the IDs of the groups that have responded to this client. A name can refer to different groups over
     *     time
     */
    private record Handle(SimProcess process, RaftClient<String, String> client, Set<Long> groups) {}

    private final MultiGroupCluster cluster;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;
    private final RemoteClient<HostClient> remote;
    private final TenantCommandChecker ledger;
    private final SplittableRandom random;
    private final Map<String, Handle> handles = new HashMap<>();
    private final Set<String> sent = new TreeSet<>();
    private final Set<Long> hostIds = new HashSet<>();
    private int marks;
    private boolean restoring;

    private boolean over;

    /**
     * Whether a disk was damaged or a host was removed. If so, one of this scenario's groups may have lost its
     * majority. This scenario creates its groups at run time, and the simulated operator preserves the majority only of
     * groups that are declared at startup.
     */
    private boolean mayHaveLostMajorities;

    TenantLifecycleScenario(
            MultiGroupCluster cluster,
            SimulatedOperator operator,
            RemoteClient<HostClient> remote,
            TenantCommandChecker ledger,
            SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
        this.remote = remote;
        this.ledger = ledger;
        this.random = random;
        cluster.setAtCreatedGroup((host, replica, machine) -> {
            // Keep the hosts' wall clocks in sync. Returning a message to its sender relies on a timer, which fires
            // according to the wall clock of the current leader's host.
            processes.host(host).synchronizeCalendar();
            ((TenantStateMachine) machine).onStart(replica);
        });
    }

    void actLater() {
        processes.after(Duration.ofNanos(random.nextLong(SimulationTimeouts.ELECTION_NANOS)), () -> {
            noteLosses();
            if (!over) {
                act(random.nextInt(processes.hosts()), NAMES.get(random.nextInt(NAMES.size())));
                actLater();
            }
        });
    }

    private void noteLosses() {
        List<Long> members = operator.members().stream().map(Member::id).toList();
        hostIds.addAll(members);
        mayHaveLostMajorities |= operator.lostId() != 0
                || (!members.isEmpty() && !members.containsAll(hostIds))
                || IntStream.range(0, processes.hosts()).anyMatch(cluster::isDamaged);
    }

    private void act(int host, String name) {
        RaftHost started = cluster.host(host);
        if (started == null) {
            return;
        }
        String reused = REUSED.get(random.nextInt(REUSED.size()));
        switch (random.nextInt(16)) {
            case 0, 1, 2 -> create(host, started, name);
            case 3, 4 -> {
                CompletableFuture<?> deleted = random.nextBoolean()
                        ? cluster.call(host, "RaftHost.delete/1", () -> started.delete(reused))
                        : call("delete/1", client -> client.delete(reused));
                onSuccess(deleted, found -> create(host, started, reused));
            }
            case 5 -> query(handle(host, name));
            case 6, 7, 8 -> send(handle(host, HUB), reused);
            case 9 -> restore();
            case 10 -> breakReplicas();
            case 11 -> tend(host);
            default -> put(handle(host, name));
        }
    }

    private void create(int host, RaftHost started, String name) {
        GroupType<String, String, TenantStateMachine> type = typeOf(name);
        CompletableFuture<?> created = random.nextBoolean() && started.equals(cluster.host(host))
                ? cluster.call(host, "RaftHost.create/2", () -> started.create(name, type))
                : call("create/2", client -> client.create(name, type));
        // Write to the new group through every host. This also tests any partitioned host that still runs an earlier,
        // deleted group with the same name.
        onSuccess(created, done -> IntStream.range(0, processes.hosts()).forEach(each -> put(handle(each, name))));
    }

    private GroupType<String, String, TenantStateMachine> typeOf(String name) {
        return TenantStateMachine.type(TenantStateMachine.typeOf(name), ledger);
    }

    /**
     * Returns a client for the named group. At random, the client runs either on the given host or in a remote process,
     * and is either new or reused from an earlier call. Returns null if the client would have to be created on a host
     * that is not running or does not know the group.
     */
    private @Nullable Handle handle(int host, String name) {
        boolean isRemote = random.nextInt(4) == 0;
        String place = (isRemote ? "remote" : host) + " " + name;
        Handle old = handles.get(place);
        RaftHost started = cluster.host(host);
        if (old != null && !old.process.hasEnded() && random.nextInt(3) == 0) {
            return old;
        } else if (isRemote) {
            handles.put(place, new Handle(remote.process(), remote.get().client(name, typeOf(name)), new HashSet<>()));
        } else if (started != null && started.groups().containsKey(name)) {
            handles.put(
                    place, new Handle(processes.process(host), started.client(name, typeOf(name)), new HashSet<>()));
        } else {
            return null;
        }
        return handles.get(place);
    }

    private void put(@Nullable Handle handle) {
        String mark = "mark-" + marks++;
        var unused = ask(handle, client -> client.propose(mark), ledger.beforeCommand(mark));
    }

    private void send(@Nullable Handle hub, String recipient) {
        String message = "message-" + marks++;
        var unused =
                ask(hub, client -> client.propose("send " + recipient + " " + message), answer -> sent.add(message));
    }

    private void query(@Nullable Handle handle) {
        var unused = ask(handle, client -> client.query(""), ledger.beforeQuery());
    }

    private CompletableFuture<String> ask(
            @Nullable Handle handle,
            Function<RaftClient<String, String>, CompletableFuture<String>> request,
            Consumer<TenantStateMachine.Answer> check) {
        if (handle == null) {
            return CompletableFuture.failedFuture(new IOException("there is no client"));
        }
        CompletableFuture<String> result = cluster.calls()
                .make(handle.process, "a tenant's request", CALL_LIMIT, () -> request.apply(handle.client));
        onSuccess(result, text -> {
            TenantStateMachine.Answer answer = TenantStateMachine.Answer.of(text);
            handle.groups.add(answer.group());
            if (handle.groups.size() > 1) {
                processes.violated(
                        Invariant.SUCCESSORS_ARE_APART,
                        "one client has reached the groups " + new TreeSet<>(handle.groups));
            }
            check.accept(answer);
        });
        return result;
    }

    /**
     * Backs up the group {@code HUB}, and restores the backup under the name {@code COPY}. Requires that the copy
     * contains every write that {@code HUB} had acknowledged before the backup.
     */
    private void restore() {
        if (restoring) {
            return;
        }
        restoring = true;

        HostClient client = remote.get();
        Set<String> expected = ledger.marksOf(HUB);
        List<Long> earlier = ledger.clustersOf(COPY);
        CompletableFuture<List<String>> restored = cluster.calls()
                .block(remote.process(), "HostClient.restore/1", SimulationTimeouts.RECOVERY_LIMIT, () -> {
                    ByteArrayOutputStream backup = new ByteArrayOutputStream();
                    client.backupGroup(HUB, backup);
                    return client.restore(GroupRestore.ofGroup(
                                    COPY,
                                    TenantStateMachine.typeOf(COPY),
                                    new ByteArrayInputStream(backup.toByteArray()))
                            .replacing());
                });
        onSuccess(restored, names -> {
            List<Long> added = ledger.clustersOf(COPY).stream()
                    .filter(id -> !earlier.contains(id))
                    .toList();
            // Check the copy's contents only if exactly one new group has appeared under its name. If there are
            // several, a concurrent creation or an earlier restore has also taken effect, and it is unclear which group
            // is this copy.
            if (added.size() == 1) {
                ledger.require(added.get(0), expected);
            }
        });
        var unused = restored.whenComplete((names, failure) -> {
            restoring = false;
        });
    }

    /** Makes one or two replicas fail when they read their files, and then repairs a replica or recovers the group. */
    private void breakReplicas() {
        int left = 1 + random.nextInt(2);
        for (int host = 0; host < processes.hosts() && left > 0; host++) {
            RaftHost started = cluster.host(host);
            Raft<?, ?, ?> replica = started == null ? null : started.replicas().get(FRAGILE);
            if (started != null && replica != null && replica.leader().isPresent()) {
                left--;
                SimProcess process = processes.process(host);
                ledger.breakReplica(replica.clusterId(), replica.id());
                onSuccess(
                        cluster.call(host, "Raft.snapshot/0", replica::snapshot),
                        index -> process.start(() -> {
                            replica.close();
                            // Restart the replica, unless its group has been deleted since the snapshot was requested.
                            if (started.groups().containsKey(FRAGILE)) {
                                var unused = started.restart(FRAGILE);
                            }
                        }));
            }
        }
    }

    /**
     * Acts as an operator for one host, by finding this scenario's replicas that have stopped there and trying to bring
     * them back.
     */
    private void tend(int host) {
        RaftHost started = cluster.host(host);
        if (started == null) {
            return;
        }
        cluster.calls().note("RaftHost.replicas/0");
        cluster.calls().note("RaftHost.types/0");
        if (!started.types().containsAll(TenantStateMachine.TYPES.keySet())) {
            processes.violated(Invariant.OWN_INVARIANTS, "host " + host + " has only the types " + started.types());
        }
        onSuccess(
                cluster.calls()
                        .make(processes.process(host), "RaftHost.statusAsync/0", CALL_LIMIT, started::statusAsync),
                status -> status.groups().stream()
                        .filter(group -> NAMES.contains(group.name()) && group.state() == GroupStatus.State.STOPPED)
                        .forEach(group -> mend(host, started, group)));
    }

    private void mend(int host, RaftHost started, GroupStatus group) {
        String name = group.name();
        String problem = group.problem().orElse("");
        if (problem.contains("Check$")
                || problem.contains("IllegalStateException")
                || problem.contains("NullPointerException")) {
            noteLosses();
            if (!mayHaveLostMajorities) {
                processes.violated(Invariant.OWN_INVARIANTS, "host " + host + ": " + problem);
            }
        }
        if (!started.equals(cluster.host(host))) {
            return;
        }
        int way = random.nextInt(name.equals(FRAGILE) ? 4 : 3);
        if (way == 0) {
            var unused = cluster.call(host, "RaftHost.repair/1", () -> started.repair(name));
        } else if (way == 1) {
            var unused = call("repair/2", client -> client.repair(name, started.id()));
        } else if (way == 2 && !name.equals(FRAGILE)) {
            cluster.calls().run(processes.process(host), "RaftHost.restart/1", () -> {
                var unused = started.groups().containsKey(name) ? started.restart(name) : null;
            });
        } else {
            recover();
        }
    }

    private void recover() {
        List<Long> earlier = ledger.clustersOf(FRAGILE);
        onSuccess(
                call("planRecovery/1", client -> client.planRecovery(FRAGILE)),
                plan -> onSuccess(call("recover/1", client -> client.recover(FRAGILE)), done -> {
                    processes.note("recovered: " + done.text());
                    ledger.end(earlier);
                }));
    }

    private <T extends @Nullable Object> CompletableFuture<T> call(
            String name, Function<HostClient, CompletableFuture<T>> request) {
        if (over || random.nextInt(8) == 0) {
            // Replace the client if it has never received a response. It then knows only one host, which may be
            // permanently gone.
            remote.discardIfUnanswered();
        }
        HostClient client = remote.get();
        return remote.track(
                cluster.calls().make(remote.process(), "HostClient." + name, CALL_LIMIT, () -> request.apply(client)));
    }

    private <T extends @Nullable Object> void onSuccess(CompletableFuture<T> call, Consumer<T> next) {
        cluster.calls().onEnd(call, next, failure -> {});
    }

    // ---- final checks

    /** Reads and deletes all tenant groups. Checks that each message was either delivered or returned to its sender. */
    void end() {
        over = true;
        await(() -> cluster.calls().pending().stream()
                .noneMatch(name -> name.matches(".*\\.(restore/1|create/2|delete/1|recover/1)")));

        // A sender without a majority blocks the deletion of its recipients.
        if (mayHaveLostMajorities && read(HUB).isEmpty()) {
            delete(HUB);
        }
        for (String name : REUSED) {
            // Check for wrongly returned messages before deleting the group. Deleting a group may legitimately return
            // messages to their sender, even ones that the group has already applied.
            read(name).ifPresent(this::requireNoneReturned);
            delete(name);
        }
        Stream.of(COPY, FRAGILE).forEach(this::read);
        Predicate<String> isSettled =
                message -> ledger.wasApplied(message) || ledger.wasApplied(TenantCommandChecker.returnOf(message));
        if (read(HUB).isPresent() && !await(() -> sent.stream().allMatch(isSettled)) && !mayHaveLostMajorities) {
            throw new Violation(
                    Invariant.CREATED_GROUPS_KEEP_ALL,
                    "these have neither arrived nor come back: "
                            + sent.stream().filter(isSettled.negate()).toList() + ": " + cluster,
                    null);
        }

        Stream.of(HUB, COPY, FRAGILE).forEach(this::delete);
        if (random.nextInt(3) == 0) {
            replaceWhileCutOff("small");
        }
    }

    /**
     * Deletes and recreates a group while one of its hosts is partitioned from the others. Random faults rarely produce
     * this situation. A deletion first waits for the group's pending events and messages, and few random partitions
     * last that long.
     */
    private void replaceWhileCutOff(String name) {
        processes.note("creating " + name + ": "
                + outcome(call("create/2", client -> client.create(name, typeOf(name)))));
        for (int host = 0; host < processes.hosts(); host++) {
            RaftHost started = cluster.host(host);
            if (started != null && started.replicas().containsKey(name)) {
                Handle old = new Handle(processes.process(host), started.client(name, typeOf(name)), new HashSet<>());
                processes.isolate(host);
                processes.run(Duration.ofNanos(4 * SimulationTimeouts.ELECTION_NANOS));
                processes.note("deleting it: " + outcome(call("delete/1", client -> client.delete(name))));
                processes.note("creating it again: "
                        + outcome(call("create/2", client -> client.create(name, typeOf(name)))));
                put(old);
                processes.run(Duration.ofNanos(4 * SimulationTimeouts.ELECTION_NANOS));
                processes.mend();
                break;
            }
        }
        delete(name);
    }

    private void requireNoneReturned(TenantStateMachine.Answer answer) {
        List<String> returned = answer.marks().stream()
                .filter(mark -> ledger.wasApplied(TenantCommandChecker.returnOf(mark)))
                .sorted()
                .toList();
        CommonSimulationSteps.require(
                Invariant.SUCCESSORS_ARE_APART,
                returned.isEmpty(),
                returned + " were returned, and a group that was not deleted has them");
    }

    /**
     * Reads a group's state. Returns an empty result if the group does not exist, or if it does not respond and may
     * have lost its majority.
     */
    private Optional<TenantStateMachine.Answer> read(String name) {
        // The groups FRAGILE and COPY are allowed not to respond. This scenario may have broken the last healthy
        // replica of FRAGILE. COPY may have lost its log in a failed restore.
        boolean mustAnswer = !name.equals(FRAGILE) && !name.equals(COPY);
        List<CompletableFuture<String>> tries = new ArrayList<>();
        boolean ended = await(() -> {
            remote.discardIfUnanswered();
            Handle fresh = new Handle(remote.process(), remote.get().client(name, typeOf(name)), new HashSet<>());
            tries.add(0, remote.track(ask(fresh, client -> client.query(""), ledger.beforeQuery())));
            String failure = outcome(tries.get(0));
            return failure.isEmpty()
                    || failure.contains("there is no group")
                    || (tries.size() > 2 && (mayHaveLostMajorities || !mustAnswer));
        });
        String failure = outcome(tries.get(0));
        CommonSimulationSteps.require(
                Invariant.RECOVERY, ended, name + " does not answer: " + failure + ": " + cluster);
        return failure.isEmpty()
                ? Optional.of(TenantStateMachine.Answer.of(tries.get(0).join()))
                : Optional.empty();
    }

    /** Deletes a group even if its messages wait at a gap, which no operator of this scenario accepts. */
    private void delete(String name) {
        AtomicReference<String> failure = new AtomicReference<>("");
        boolean deleted = await(() -> failure.updateAndGet(
                        last -> outcome(call("deleteAndReport/1", client -> client.deleteAndReport(name))))
                .isEmpty());
        CommonSimulationSteps.require(
                Invariant.RECOVERY, deleted, name + " cannot be deleted: " + failure + ": " + cluster);
    }

    /** Waits for a call, and returns its failure or the empty string. */
    private String outcome(CompletableFuture<?> call) {
        return processes.runUntilDone(call, CALL_LIMIT.multipliedBy(2))
                ? call.handle((result, failure) -> failure == null ? "" : failure.toString())
                        .join()
                : "no answer";
    }

    /**
     * Runs the simulation until a condition is true or the time limit for recovery has passed. Meanwhile, the simulated
     * operator repairs the cluster. Returns whether the condition became true.
     */
    private boolean await(BooleanSupplier condition) {
        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        while (!condition.getAsBoolean()) {
            if (processes.time().compareTo(end) > 0) {
                return false;
            }
            noteLosses();
            operator.repair();
            IntStream.range(0, processes.hosts()).forEach(this::tend);
            processes.run(CommonSimulationSteps.STEP);
        }
        return true;
    }
}
