package dev.coracle.scenarios.operations;

import dev.coracle.testkit.Violation;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tests an application with rounds of administrative operations. In each round, several simulated operators act
 * concurrently while clients send requests. At the end of a round, this class waits until the hosts are stable, and
 * then checks the application's invariants. Must be used on a thread started by {@link TestClusterMachines#spawn}.
 */
public final class AdminScenarioRunner implements AutoCloseable {
    private static final int OPERATORS = 3;
    private static final int MAX_OPEN_REQUESTS = 16;
    private static final int MAX_TRIES = 3;

    /**
     * The maximum number of audit attempts. An audit can fail spuriously, because the groups are not read atomically
     * and a request that has timed out may still be applied.
     */
    private static final int AUDITS = 5;

    /** An operation to perform, with the seed for its random choices. */
    public record Step(AdminOperationType operation, long seed) {}

    private final TestClusterMachines site;
    private final ApplicationUnderTest business;
    private final ConditionPoller waiting;
    private final ClusterHostManager fleet;
    private final AdminOperationLocks groups;
    private final GroupOperations groupOperations;
    private final HostOperations hostOperations;
    private final ReplicaRepairOperations repairs;
    private final DeploymentOperations deployments;
    private final BackupOperations backups;
    private final RestoreOperations restores;
    private final OutboxAdminOperations effects;
    private final Set<AdminOperationType> performed = new ConcurrentSkipListSet<>();
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicInteger answered = new AtomicInteger();
    private final AtomicInteger open = new AtomicInteger();
    private volatile boolean isLoaded;

    public AdminScenarioRunner(TestClusterMachines site, ApplicationUnderTest business) {
        this.site = site;
        this.business = business;
        waiting = new ConditionPoller(site, business::findings);
        fleet = new ClusterHostManager(site, business, waiting);
        groups = new AdminOperationLocks(business, waiting);
        groupOperations = new GroupOperations(site, fleet, groups, waiting, business);
        hostOperations = new HostOperations(site, fleet, groups, waiting);
        repairs = new ReplicaRepairOperations(site, fleet, waiting, business.reports());
        deployments = new DeploymentOperations(site, fleet, groups, waiting, repairs, business);
        backups = new BackupOperations(site, fleet, groups, waiting, business.reports());
        restores = new RestoreOperations(site, fleet, groups, waiting, backups, repairs, business);
        effects = new OutboxAdminOperations(fleet, groups, waiting, business);
    }

    /** Bootstraps the cluster, creates the first run-time (tenant) group, and starts the client load. */
    public void begin(SplittableRandom random) {
        fleet.found();
        groupOperations.create(random);
        requestLater(random.split());
    }

    private void requestLater(SplittableRandom random) {
        waiting.after(1 + random.nextInt(4), () -> {
            if (isLoaded && open.get() < MAX_OPEN_REQUESTS) {
                requests.incrementAndGet();
                open.incrementAndGet();
                var unused = business.request(fleet.client(), groups.inUse(), random)
                        .whenComplete((result, failure) -> {
                            answered.addAndGet(failure == null ? 1 : 0);
                            open.decrementAndGet();
                        });
            }
            requestLater(random);
        });
    }

    /**
     * Performs one round of operations, and then audits the application. Throws a {@link Violation} if the audit fails
     * or an operation never succeeds.
     */
    public void round(List<Step> steps) {
        isLoaded = true;
        site.setFaulty(true);
        waiting.pause(20);
        Queue<Step> queue = new ConcurrentLinkedQueue<>(steps);
        AtomicInteger working = new AtomicInteger(OPERATORS);
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        for (int operator = 0; operator < OPERATORS; operator++) {
            site.spawn(() -> {
                try {
                    for (Step step = queue.poll(); step != null; step = queue.poll()) {
                        take(step);
                    }
                    if (working.decrementAndGet() == 0) {
                        end.complete(true);
                    }
                } catch (RuntimeException | AssertionError e) {
                    end.completeExceptionally(e);
                }
            });
        }
        try {
            waiting.get(end);
        } catch (CompletionException e) {
            if (e.getCause() instanceof Violation violation) {
                throw violation;
            }
            throw e;
        }
        site.setFaulty(false);
        isLoaded = false;
        audit();
    }

    private void take(Step step) {
        SplittableRandom random = new SplittableRandom(step.seed);
        for (int tries = 0; tries < MAX_TRIES; tries++) {
            waiting.pause(random.nextInt(10));
            site.note(step.operation + " begins");
            if (perform(step.operation, random)) {
                performed.add(step.operation);
                site.note(step.operation + " is done");
                return;
            }
        }
    }

    private boolean perform(AdminOperationType operation, SplittableRandom random) {
        int machine = random.nextInt(site.machines());
        return switch (operation) {
            case CREATE -> groupOperations.create(random);
            case DELETE -> groupOperations.delete(random) || groupOperations.replaceShards(random);
            case MOVE -> groupOperations.move(random);
            case TRANSFER -> groupOperations.transfer(random);
            case BALANCE -> groupOperations.balance();
            case SNAPSHOT -> groupOperations.snapshot(random);
            case PAUSE_MOVES -> hostOperations.pauseMoves(random);
            case DRAIN -> hostOperations.drain(machine);
            case REMOVE_HOST -> hostOperations.remove(machine);
            case REPLACE_LOST_HOST -> hostOperations.replaceLost(machine, random.nextBoolean());
            case RESTART_REPLICA -> groups.withAny(random, group -> repairs.restart(group, random));
            case REPAIR -> groups.withAny(random, group -> repairs.repair(group, random));
            case RECOVER -> groups.withAny(random, group -> repairs.recover(group, random));
            case DEPLOY -> deployments.deploy();
            case REQUIRE -> groups.with(List.of(AdminOperationLocks.HOSTS), deployments::require);
            case DEPLOY_MISTAKE -> deployments.deployMistake(machine, random);
            case SKIP_ENTRY -> deployments.skipEntry(random);
            case BACKUP -> backups.take(random);
            case RESTORE_GROUP -> restores.group(random);
            case RESTORE_COPY -> restores.copy(random);
            case RESTORE_ALL -> restores.all(random);
            case RESTORE_INTO_EMPTY_HOSTS -> restores.intoEmptyHosts(random);
            case RESTORE_CLUSTER -> restores.cluster(random);
            case RESTORE_STOPPED_HOSTS -> restores.stoppedHosts(random);
            case RELEASE -> groups.withAny(random, effects::release);
            case ACCEPT_GAPS -> groups.with(groups.names(), effects::acceptGaps);
            case ACCEPT_EACH_GAP -> groups.with(groups.names(), effects::acceptEachGap);
            case LIST_TIMERS -> groups.withAny(random, effects::listTimers);
            case DROP_EVENTS -> groups.withAny(random, group -> effects.dropEvents(group, random));
        };
    }

    private void audit() {
        waiting.untilNone("the end of all requests", () -> open.get() == 0 ? List.of() : List.of(open));
        List<String> findings = List.of();
        for (int audits = 0; audits == 0 || (audits < AUDITS && !findings.isEmpty()); audits++) {
            waiting.pause(10);
            waiting.untilNone("carrying out all effects", () -> {
                effects.acceptGaps();
                return effects.pending();
            });
            for (String group : groups.existing()) {
                waiting.call(
                        "reading " + group,
                        () -> business.read(fleet.client(), group).thenApply(state -> true));
            }
            findings = business.audit();
        }
        ConditionPoller.requireNone(business.findings());
        ConditionPoller.requireNone(findings);
        waiting.untilNone(
                "running all replicas",
                () -> fleet.sightings().stream()
                        .filter(ClusterHostManager.Sighting::hasStopped)
                        .toList());
        site.note("the audit has passed");
    }

    /** Returns the kinds of operation that have been performed so far. */
    public Set<AdminOperationType> performed() {
        return performed;
    }

    public int requests() {
        return requests.get();
    }

    public int answeredRequests() {
        return answered.get();
    }

    @Override
    public void close() {
        waiting.close();
        fleet.close();
        business.close();
    }
}
