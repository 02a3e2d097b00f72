package dev.coracle.entities.schemas;

import static dev.coracle.entities.schemas.RandomVersion.pick;

import dev.coracle.GroupRestore;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.MigrationReport;
import dev.coracle.entities.schemas.DataModel.Promise;
import dev.coracle.entities.schemas.RandomVersion.Change;
import dev.coracle.entities.schemas.RandomVersion.Role;
import dev.coracle.entities.schemas.SchemaCallers.Call;
import dev.coracle.entities.schemas.SchemaCallers.Caller;
import dev.coracle.entities.schemas.SchemaCluster.Machine;
import dev.coracle.testkit.internal.base.LogOutputSuppressor;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** One seed of the simulation of schema changes: an operator who deploys random versions, as the guide describes. */
public final class SchemaRun {
    /** The number of consecutive seeds that share their versions, because compiling versions takes longer than a seed. */
    private static final int SEEDS_PER_APPLICATION = 20;

    private record Backup(byte[] bytes, List<Call> calls) {}

    private final Random random;
    private final List<RandomVersion> versions;
    private final DataModel model;
    private final SchemaCluster cluster;

    /** The releases that have led all shards, and that the guide allows a rollback to. */
    private final List<Release> previous = new ArrayList<>();

    private SchemaCallers callers;
    private EntityAdmin admin;
    private Release current;
    private Backup backup;

    /** Whether the shards are certain to need one of the current declarations. */
    private boolean needsDeclarations;

    private SchemaRun(long seed) {
        random = new Random(new SplittableRandom(seed).nextLong());
        versions = RandomVersion.generate(seed / SEEDS_PER_APPLICATION);
        model = new DataModel(versions, random);
        // With one shard, one of four hosts has no replica.
        int shards = 1 + random.nextInt(2);
        cluster = new SchemaCluster(seed, shards == 1 ? 4 : 3, shards, model);
        current = new Release(versions, 0, 0, null);
    }

    /** Runs a seed, and returns the violation, or the empty string. With {@code -Dcoracle.trace}, prints the run. */
    public static String failureOf(long seed) {
        SchemaRun run = new SchemaRun(seed);
        Supplier<String> whole = () -> {
            try {
                run.run();
                return "";
            } catch (AssertionError violation) {
                return violation.getMessage();
            } finally {
                run.cluster.close();
            }
        };
        if (!Boolean.getBoolean("coracle.trace")) {
            return LogOutputSuppressor.during(whole);
        }
        run.versions.forEach(System.out::println);
        run.cluster.processes.setDiary(System.out::println);
        return whole.get();
    }

    private void run() {
        boolean isLegacy = random.nextInt(3) == 0;
        cluster.level = isLegacy ? 8 : 10;
        for (Machine machine : cluster.machines) {
            machine.release = current;
            machine.isLegacy = isLegacy;
            machine.start();
        }
        cluster.machines.forEach(Machine::awaitReady);
        cluster.awaitPlacement();
        admin = cluster.operate(() -> EntityAdmin.of(cluster.client, Release.TYPE));
        callers = new SchemaCallers(cluster, model, random);
        callers.callers.add(new Caller(current));
        if (isLegacy) {
            upgradeCoracle();
        }
        int steps = 2 + random.nextInt(isLegacy ? 1 : 3);
        for (int step = 0; step < steps; step++) {
            callers.send();
            switch (step == 0 ? -1 : random.nextInt(8)) {
                case 0 -> tryUndeclaredChange();
                case 1 -> rollBack();
                case 2, 3 -> migrate();
                case 4 -> backUpOrRestore();
                default -> upgrade();
            }
        }
        callers.awaitResponses();
        for (int round = 0; !callers.missingRows(current).isEmpty(); round++) {
            model.require(round < 20, Promise.EXACTLY_ONCE, "rows are missing", callers.missingRows(current));
            retryParkedWork();
            cluster.run(Duration.ofSeconds(3));
        }
    }

    /** Stops all hosts of the earlier release, and starts the current one with unchanged types. One disk may be lost. */
    private void upgradeCoracle() {
        // Some shards stay empty until a host with other types leads them.
        for (int i = 1 + random.nextInt(6); i > 0; i--) {
            callers.send();
        }
        callers.awaitResponses();
        List<Machine> machines = shuffledMachines();
        if (random.nextBoolean()) {
            machines.get(1).wipe();
        }
        for (Machine machine : machines) {
            machine.stop();
            machine.isLegacy = false;
        }
        machines.forEach(Machine::start);
        machines.forEach(Machine::awaitReady);
        cluster.awaitPlacement();
        cluster.level = 10;
        callers.send();
        callers.awaitResponses();
    }

    /** Deploys the next version without one of its declarations, or deletes the declarations too early. */
    private void tryUndeclaredChange() {
        int number = current.version.number;
        if (needsDeclarations && random.nextBoolean()) {
            expectRefusal(new Release(versions, number, number, null));
        } else if (number + 1 < versions.size()) {
            versions.get(number + 1).changes.keySet().stream()
                    .map(role -> new Release(versions, number + 1, current.oldest, role))
                    .filter(release -> release.lacksDeclaration)
                    .findFirst()
                    .ifPresent(release -> expectRefusal(release));
        }
    }

    /** Starts a bad release on one host, possibly with an empty disk, and offers that host the leadership. */
    private void expectRefusal(Release bad) {
        Machine machine = pick(cluster.machines, random);
        if (random.nextBoolean()) {
            machine.wipe();
        }
        machine.mustBeRefused = true;
        for (int starts = 1 + random.nextInt(2); starts > 0; starts--) {
            machine.stop();
            machine.release = bad;
            machine.start();
            machine.release = current;
            machine.awaitStart();
            cluster.run(Duration.ofSeconds(2));
            if (machine.host != null) {
                boolean votes = machine.host.status().groups().stream()
                        .anyMatch(group -> group.name().startsWith(Release.TYPE)
                                && group.voters().contains(machine.id));
                model.require(!votes || !machine.isReady(), Promise.REFUSAL, bad, "is ready");
                attempt(cluster.client.transferLeadership(anyShard(), machine.id));
            }
            callers.send();
            callers.awaitResponses();
        }
        machine.mustBeRefused = false;
        restart(machine, current);
    }

    private void upgrade() {
        int number = Math.min(current.version.number + 1 + random.nextInt(2), versions.size() - 1);
        if (number == current.version.number) {
            return;
        }
        if (random.nextInt(3) == 0) {
            tryUndeclaredChange();
        }
        Release next = new Release(versions, number, current.oldest, null);
        callers.callers.add(new Caller(next));
        if (random.nextInt(4) == 0) {
            List<Machine> canaries = shuffledMachines().subList(0, 2);
            deploy(next, canaries);
            deploy(current, canaries);
        }
        versions.get(current.version.number + 1)
                .changes
                .forEach((role, change) -> needsDeclarations |=
                        role != Role.RESULT && (change == Change.DROP || change == Change.MIGRATE));
        advanceTo(next);
    }

    private void advanceTo(Release next) {
        deploy(next, shuffledMachines());
        previous.add(current);
        current = next;
    }

    private void rollBack() {
        if (!previous.isEmpty()) {
            List<Machine> machines = shuffledMachines().subList(0, random.nextBoolean() ? cluster.machines.size() : 2);
            deploy(pick(previous, random), machines);
            deploy(current, machines);
        }
    }

    /** Restarts hosts one after another, while hosts crash, are replaced, and exchange replicas and leaderships. */
    private void deploy(Release release, List<Machine> machines) {
        for (Machine machine : machines) {
            callers.send();
            switch (random.nextInt(12)) {
                case 0 -> machine.wipe();
                case 1, 2 -> {
                    cluster.run(Duration.ofNanos(random.nextInt(5_000_000)));
                    machine.crash();
                }
                case 3 -> attempt(cluster.client.move(anyShard(), machine.id, pick(cluster.machines, random).id));
                default -> {}
            }
            restart(machine, release);
            if (random.nextBoolean()) {
                attempt(cluster.client.transferLeadership(anyShard(), machine.id));
            }
        }
        callers.send();
        callers.awaitResponses();
    }

    private void restart(Machine machine, Release release) {
        machine.stop();
        machine.release = release;
        machine.start();
        machine.awaitReady();
    }

    /** Rewrites the values, and deletes the declarations if the report allows that. */
    private void migrate() {
        callers.awaitResponses();
        boolean waits = random.nextInt(4) > 0;
        if (waits) {
            cluster.run(Release.KEY_TIME.plusSeconds(2));
            cluster.await("the parked work", this::retryParkedWork);
        }
        cluster.run(Duration.ofSeconds(1));
        model.onMigration(current.version);
        MigrationReport report = admin.migrate(progress -> {}).join();
        cluster.processes.note(report.toString());
        needsDeclarations = false;
        model.require(report.failed() == 0 && (!waits || report.declarationsCanBeDeleted()), Promise.MIGRATION, report);
        if (report.declarationsCanBeDeleted() && current.oldest < current.version.number && random.nextInt(4) > 0) {
            Release bare = new Release(versions, current.version.number, current.version.number, null);
            callers.callers.clear();
            callers.callers.addAll(List.of(new Caller(current), new Caller(bare)));
            previous.clear();
            backup = null;
            advanceTo(bare);
        }
    }

    /** Retries all parked timers and messages. Returns true if there were none. */
    private boolean retryParkedWork() {
        List<String> parked = admin.parked("", 1000).join().keys();
        parked.forEach(id -> admin.repeat(id).join());
        return parked.isEmpty();
    }

    private void backUpOrRestore() {
        callers.awaitResponses();
        if (backup == null) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            backup = cluster.operate(() -> {
                cluster.client.backup(out);
                return new Backup(out.toByteArray(), List.copyOf(callers.calls));
            });
            upgrade();
            if (random.nextBoolean()) {
                return;
            }
        }
        cluster.processes.note("a backup is restored");
        cluster.operate(() -> cluster.client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(backup.bytes))
                .replacing()
                .publishing()));
        cluster.awaitPlacement();
        callers.calls.retainAll(backup.calls);
        previous.clear();
        needsDeclarations = false;
        backup = null;
    }

    /** Waits for an operation that the cluster may refuse, for example because the host has no replica of the shard. */
    private void attempt(CompletableFuture<?> operation) {
        cluster.await("an operation", operation::isDone);
    }

    private String anyShard() {
        return Release.TYPE + "/" + random.nextInt(cluster.shards);
    }

    private List<Machine> shuffledMachines() {
        List<Machine> machines = new ArrayList<>(cluster.machines);
        Collections.shuffle(machines, random);
        return machines;
    }
}
