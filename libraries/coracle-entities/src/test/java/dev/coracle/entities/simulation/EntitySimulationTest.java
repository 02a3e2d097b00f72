package dev.coracle.entities.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Table;
import dev.coracle.scenarios.operations.AdminOperationType;
import dev.coracle.testkit.SeedReport;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Takes two entity types, with two shards each, through the bank's operations and faults.
 *
 * <p>The two types send each other messages, and the operator deletes and recreates the shards of one type. Hosts and
 * clients call every public method. The handlers ({@code Rules}) are random, differ between hosts, and throw exceptions
 * after they have written. Older releases cannot decode some commands. In a third of the seeds, the shards have
 * capacity for only a few messages, and fill each other's inboxes.
 *
 * <p>Each run of a handler records its reads and writes. When a replica applies the handler's batch, the audit replays
 * them on a model. Every response must match a state that the model had during the request, and the rows of all
 * replicas must be equal. {@code Promise} lists all checks. A loss is tolerated only after a reported gap, recovery,
 * deletion or drop, and only for effects that were leaving a shard.
 *
 * <p>The commands also start, replace and cancel tasks of two types. One type is retried and then runs a fallback, and
 * the other is parked for the operator.
 */
class EntitySimulationTest {
    private static final int MAX_SEEDS = 100;

    /** Not every deletion makes a message return. The search for one begins where it last succeeded. */
    private static final long SEED_WITH_DELETED_SHARDS = 30;

    private static SeedReport run(long seed, Set<String> seen) {
        System.out.println("EntitySimulationTest: seed " + seed);
        return EntitySeeds.run(seed, seen);
    }

    @Test
    @Tag("slow")
    void theSimulationsMakeEveryPublicCall() throws ClassNotFoundException {
        Class<?> reads = Class.forName("dev.coracle.entities.reads.ReadRun");
        List<String> called = new ClassFileImporter()
                .importClasses(EntityBank.class, Customers.class, Rules.class, Look.class, reads).stream()
                        .flatMap(type -> Stream.concat(
                                type.getMethodCallsFromSelf().stream()
                                        .map(call -> call.getTarget().resolveMember()),
                                type.getMethodReferencesFromSelf().stream()
                                        .map(call -> call.getTarget().resolveMember())))
                        .flatMap(Optional::stream)
                        .map(method -> method.reflect().toString())
                        .toList();
        assertThat(Stream.of(
                                Entities.class,
                                EntityRef.class,
                                EntityAdmin.class,
                                Entity.class,
                                EntityView.class,
                                Table.View.class,
                                Table.Rows.class)
                        .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                        .filter(method -> !method.isSynthetic())
                        .map(Method::toString)
                        .filter(method -> !called.contains(method)))
                .isEmpty();
    }

    @Test
    @Tag("long")
    @Tag("background")
    void aSeedRepeatsItsRun() {
        assertThat(run(2, new HashSet<>())).isEqualTo(run(2, new HashSet<>()));
    }

    /** {@code RealBankTest} has the operations that these seeds miss. */
    @Test
    @Tag("long")
    @Tag("background")
    void thePromisesHoldInEachCase() {
        List<String> expected = List.of(
                "CALL",
                "TIMER",
                "MESSAGE",
                "REFUND",
                "a full shard",
                "MESSAGE between types",
                "REFUND between types",
                Refusal.KEY_REUSED,
                "repeat TIMER",
                "repeat MESSAGE",
                "repeat REFUND",
                "discard MESSAGE",
                "pause Step",
                "pause *",
                "pause charge",
                "RESULT",
                "a task's retry",
                "a task's fallback",
                "a task without a slot",
                "a late attempt",
                "a hanging attempt",
                "repeat TASK",
                "discard TASK",
                "repeat a failing task",
                "discard a failing task",
                "a recorded start",
                "a handover that waits for a task",
                "REFUSED NOT_DONE",
                "REFUSED RETRY",
                "APPLICATION NOT_DONE",
                "TOO_LARGE NOT_DONE",
                "OVERLOADED RETRY",
                "DEPLOY");
        Set<String> seen = new TreeSet<>();
        runUntil(List.of(Refusal.SHARDS_DELETED), AdminOperationType.DELETE, SEED_WITH_DELETED_SHARDS, seen);
        Stream.of(
                        AdminOperationType.SKIP_ENTRY,
                        AdminOperationType.RECOVER,
                        AdminOperationType.RESTORE_GROUP,
                        AdminOperationType.RESTORE_COPY)
                .forEach(operation -> runUntil(List.of(operation.name()), operation, 1, seen));
        runUntil(expected, AdminOperationType.DEPLOY, 1, seen);
    }

    /**
     * Runs the seeds that {@code coracle.seed} (the first seed) and {@code coracle.seeds} (their number) select. With
     * {@code coracle.operation}, it runs only seeds that include this {@link AdminOperationType}.
     */
    @TestFactory
    @EnabledIfSystemProperty(named = "coracle.seed", matches = "\\d+")
    Stream<DynamicTest> selectedSeedsPass() {
        String operation = System.getProperty("coracle.operation");
        LongUnaryOperator next =
                from -> operation == null ? from : EntitySeeds.seedWith(AdminOperationType.valueOf(operation), from);
        return LongStream.iterate(next.applyAsLong(Long.getLong("coracle.seed")), seed -> next.applyAsLong(seed + 1))
                .limit(Long.getLong("coracle.seeds", 1))
                .mapToObj(seed -> DynamicTest.dynamicTest("seed " + seed, () -> run(seed, new HashSet<>())));
    }

    private static void runUntil(
            List<String> expected, AdminOperationType operation, long firstSeed, Set<String> seen) {
        long seed = firstSeed - 1;
        for (int runs = 0; runs < MAX_SEEDS && !seen.containsAll(expected); runs++) {
            seed = EntitySeeds.seedWith(operation, seed + 1);
            var unused = run(seed, seen);
        }
        assertThat(seen).containsAll(expected);
    }
}
