package dev.coracle.entities.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.scenarios.operations.AdminOperationType;
import dev.coracle.testsupport.mutants.Mutant;
import dev.coracle.testsupport.mutants.MutantDetectionHints;
import dev.coracle.testsupport.mutants.MutatingClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Plants a bug against each {@link Promise}, and runs seeds until one shows it. */
public class EntityBugsTest {
    private static final int MAX_SEEDS = 100;
    private static final List<Path> FOLDERS =
            List.of(MutatingClassLoader.mainClasses("entities").get(0), MutatingClassLoader.testClasses("entities"));
    private static final List<Mutant> BUGS = List.of(
            bug(
                    "an outdated batch is accepted",
                    Promise.LINEARIZABLE,
                    "shard/ShardState",
                    "batch.basis() < metadata.basis()",
                    "false"),
            bug(
                    "a descending range misses the changes of its command",
                    Promise.LINEARIZABLE,
                    "rows/UncommittedRowOverlay",
                    "descending ? -1 : 1",
                    "1"),
            bug(
                    "a request key is ignored",
                    Promise.ONCE,
                    "leader/EntityCallRunner",
                    "requestKey != null && kept != null",
                    "false"),
            bug(
                    "a call that throws keeps its changes",
                    Promise.ATOMIC,
                    "leader/EntityCallRunner",
                    "if (answer.problem() == null) {",
                    "if (true) {"),
            bug(
                    "an error of a rule stops its leader",
                    Promise.ATOMIC,
                    "rule/EntityHandlerRunner",
                    "catch (Throwable e)",
                    "catch (RuntimeException e)"),
            bug(
                    "a rule may make a request",
                    Promise.FREE_RULES,
                    "client/EntityShardRouter",
                    "HandlerExecutionScope.refuseRequestInside();",
                    ""),
            bug(
                    "a leader writes a row outside the log",
                    Promise.EQUAL_ROWS,
                    "leader/ShardBatchBuilder",
                    "cursors.proposedBasis = metadata.basis();",
                    "((dev.coracle.entities.internal.rows.RowStore) applied).write(List.of(new Batch.Write(new byte[] {'k'}, new byte[1])));"),
            bug("a cancelled timer runs", Promise.TIMERS, "rule/CommandChangeBuffer", "batch.timers.remove(row)", "{}"),
            bug(
                    "a message overtakes a parked one",
                    Promise.MESSAGES,
                    "leader/TimerAndMessageRunner",
                    "batch.blockedMessages.exists(job.key())",
                    "false"),
            bug(
                    "a refund is sent twice",
                    Promise.MESSAGES,
                    "leader/TimerAndMessageRunner",
                    "refund.ifPresent(batch.outgoing::add);",
                    "refund.ifPresent(batch.outgoing::add); refund.ifPresent(batch.outgoing::add);"),
            bug(
                    "a batch emits only its first event",
                    Promise.EVENTS,
                    "shard/ShardState",
                    ": batch.events())",
                    ": batch.events().stream().limit(1).toList())"),
            bug(
                    "the tables of a deleted entity stay",
                    Promise.NO_LEFTOVERS,
                    "work/ExpiredRowSweeper",
                    "rows.delete(item.row());",
                    ""),
            bug(
                    "another command gets the answer of a request key",
                    Promise.ONCE,
                    "leader/EntityCallRunner",
                    "CommandFingerprint.isRetry(call.command(), kept, schemas)",
                    "true"),
            bug(
                    "a refund goes to the type that has refused",
                    Promise.MESSAGES,
                    "rule/EntityHandlerRunner",
                    "letter.fromShards().isEmpty() ? ownShards : letter.fromShards(), letter.fromType()",
                    "ownShards, schema.name()"),
            bug(
                    "the messages in a ring of full shards wait for room in their inboxes",
                    Promise.PROGRESS,
                    "leader/OutboxCapacityChecker",
                    "isMessage ||",
                    ""),
            bug(
                    "a pause of one class is ignored",
                    Promise.PAUSES,
                    "leader/PausedCommandFilter",
                    "names.contains(version.currentName(job.commandClass()))",
                    "false"),
            bug(
                    "a deletion does not count the work that it drops",
                    Promise.DELETIONS,
                    "shard/ShardStateMachine",
                    "state().head().storedWork()",
                    "new DecidingStateMachine.StoredWork(0, Long.MAX_VALUE, 0, state().head().storedWork().parked(), 0, 0, 0)"),
            bug(
                    "a replica keeps its rows on the heap too",
                    Promise.BOUNDED_HEAP,
                    "shard/ShardState",
                    "private void write(List<Batch.Write> writes, ShardMetadata next) {",
                    "private final List<Object> kept = new ArrayList<>();"
                            + " private void write(List<Batch.Write> writes, ShardMetadata next) { kept.addAll(writes);"),
            bug(
                    "a command that throws starts its task",
                    Promise.TASK_COMMIT,
                    "rule/CommandChangeBuffer",
                    "addStep(row, inputBytes + STEP_OVERHEAD_BYTES, () -> batch.tasks.put(row, task.apply(batch.nextId())));",
                    "batch.tasks.put(row, task.apply(batch.nextId()));"),
            bug(
                    "a retry has another idempotency key",
                    Promise.TASK_KEYS,
                    "format/StoredTask",
                    "idempotencyKey, id, startedMillis, nextDueMillis",
                    "idempotencyKey + 1, id, startedMillis, nextDueMillis"),
            bug(
                    "each replica counts its idempotency keys from zero",
                    Promise.TASK_KEYS,
                    "shard/ShardState",
                    "environment::uniqueId",
                    "java.util.stream.LongStream.iterate(0, n -> n + 1).mapToObj(n -> new java.util.UUID(group.hashCode(), n)).iterator()::next"),
            bug(
                    "all messages of calls have one cause",
                    Promise.TASK_KEYS,
                    "rule/ChangeRecordingEntity",
                    "WorkCause.bytesOf(uniqueIds.get())",
                    "new byte[16]"),
            bug(
                    "a task's outcome has no cause",
                    Promise.REPEATED_KEYS,
                    "leader/TaskOutcomeWriter",
                    "batch.storesCauses",
                    "false"),
            bug(
                    "a canceled task goes on",
                    Promise.TASK_RESULTS,
                    "rule/CommandChangeBuffer",
                    "batch.tasks.remove(row)",
                    "{}"),
            bug(
                    "a task stays after it has returned its command",
                    Promise.TASK_RESULTS,
                    "leader/TaskOutcomeWriter",
                    "batch.tasks.remove(row);",
                    ""),
            bug(
                    "a returned command is dropped",
                    Promise.TASK_COMPLETION,
                    "leader/TaskOutcomeWriter",
                    "command != null",
                    "false"),
            bug(
                    "an attempt never times out",
                    Promise.TASK_RETRIES,
                    "leader/ShardTaskRunner",
                    "attempt.deadlineNanos - nowNanos <= 0",
                    "false"),
            bug(
                    "a task is retried without a backoff",
                    Promise.TASK_RETRIES,
                    "leader/TaskOutcomeWriter",
                    " + backoffMillis(task, outcome, batch.nowMillis)",
                    ""),
            bug(
                    "a task is given up too late",
                    Promise.TASK_GIVING_UP,
                    "leader/TaskOutcomeWriter",
                    ">= attempt.type.maxAttempts()",
                    "> attempt.type.maxAttempts()"),
            bug(
                    "a fallback is ignored",
                    Promise.TASK_GIVING_UP,
                    "leader/TaskOutcomeWriter",
                    "type.fallback() != null",
                    "false"),
            bug(
                    "a host runs one attempt too many",
                    Promise.TASK_LIMIT,
                    "services/TaskConcurrencyLimit",
                    "slots - running,",
                    "slots + 1 - running,"),
            bug(
                    "a timed-out attempt keeps its slot",
                    Promise.TASK_ISOLATION,
                    "services/TaskConcurrencyLimit",
                    "release(isRetry);",
                    ""),
            bug(
                    "a leader overlooks new tasks",
                    Promise.TASK_ISOLATION,
                    "shard/ShardState",
                    "tasks.onApplied(batch);",
                    ""),
            bug("a paused task starts", Promise.PAUSES, "leader/ShardBatchBuilder", ": paused.names,", ": Set.of(),"),
            bug(
                    "a handover ignores running tasks",
                    Promise.TASK_HANDOVER,
                    "leader/ShardTaskRunner",
                    ">= services.handoverNanos()",
                    ">= 0"),
            bug(
                    "a restored shard runs tasks",
                    Promise.TASK_RELEASE,
                    "leader/ShardTaskRunner",
                    "turn.awaitsRelease()",
                    "false"),
            bug(
                    "the tasks of a deleted entity stay",
                    Promise.NO_LEFTOVERS,
                    "work/ExpiredRowSweeper",
                    "tasks.remove(item.row());",
                    ""),
            bug(
                    "a task runs before its start is committed",
                    Promise.TASK_CRASHES,
                    "leader/ShardTaskRunner",
                    "attempt.recordsStart = true;",
                    "attempt.recordsStart = true; attempt.start();"),
            bug(
                    "new tasks are listed as failing",
                    Promise.TASK_LISTING,
                    "work/EntityTaskStore",
                    "StoredTask.Queue.RETRIES",
                    "StoredTask.Queue.FIRST_ATTEMPTS"),
            bug(
                    "a dropped message is not counted",
                    Promise.DROPS_COUNTED,
                    "leader/TimerAndMessageRunner",
                    "refund.isEmpty()",
                    "false"),
            bug("a copy runs inherited work", Promise.RESTORES, "leader/ShardBatchBuilder", "!turn.isHeld()", "true"));

    /** The promises that only seeds with a certain operation can break. */
    private static final Map<Promise, AdminOperationType> NEEDED = Map.of(
            Promise.RESTORES,
            AdminOperationType.RESTORE_COPY,
            Promise.TASK_RELEASE,
            AdminOperationType.RESTORE_ALL,
            Promise.REPEATED_KEYS,
            AdminOperationType.RESTORE_ALL,
            Promise.DELETIONS,
            AdminOperationType.DELETE);

    private static Mutant bug(String name, Promise rule, String file, String oldText, String newText) {
        return new Mutant(name, rule.name(), "entities/internal/" + file + ".java", oldText, newText);
    }

    @Test
    void eachBugCanBePlantedAndEachPromiseHasOne() {
        BUGS.forEach(bug ->
                assertThat(bug.plantIn(MutatingClassLoader.source(bug.file()))).isNotEmpty());
        assertThat(BUGS)
                .extracting(Mutant::rule)
                .containsAll(Stream.of(Promise.values()).map(Promise::name).toList());
    }

    @TestFactory
    @Tag("long")
    @Tag("background")
    Stream<DynamicTest> isFoundByItsPromise() {
        MutantDetectionHints known = new MutantDetectionHints("entities");
        return BUGS.stream()
                .filter(bug -> bug.name().matches(System.getProperty("coracle.harness.only", ".*")))
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> hunt(bug, known)));
    }

    private static void hunt(Mutant bug, MutantDetectionHints known) throws Exception {
        AdminOperationType needed = NEEDED.get(Promise.valueOf(bug.rule()));
        long seed = known.placeOf(bug).map(Long::valueOf).orElse(1L);
        try (MutatingClassLoader copy = copyWith(bug)) {
            for (int runs = 0; runs < MAX_SEEDS; runs++, seed++) {
                seed = needed == null ? seed : EntitySeeds.seedWith(needed, seed);
                System.out.println("EntityBugsTest: seed " + seed + " for: " + bug.name());
                if (String.valueOf(copy.call("entities.simulation.EntitySeeds", "failureOf", seed))
                        .contains(bug.rule() + ": ")) {
                    assertThat(copy.hasLoadedChanged(bug.className())).isTrue();
                    known.found(bug, Long.toString(seed));
                    return;
                }
            }
        }
        throw new AssertionError("no seed shows that " + bug.name());
    }

    /** All bugs share the framework's classes, which are then compiled only once. */
    public static MutatingClassLoader copyWith(Mutant bug) {
        return new MutatingClassLoader(
                FOLDERS,
                MutatingClassLoader.compile(
                        FOLDERS, Map.of(bug.file(), bug.plantIn(MutatingClassLoader.source(bug.file()))))) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                return name.contains(".entities.")
                        ? super.loadClass(name, resolve)
                        : getParent().loadClass(name);
            }
        };
    }
}
