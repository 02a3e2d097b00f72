package dev.coracle.entities.tasks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.effects.RecordingEffects;
import dev.coracle.effects.Returned;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Task;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.client.EntityExporter;
import dev.coracle.entities.internal.client.EntityImporter;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.client.ExportImportRequestSender;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.local.TestShardBatchContext;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.services.UnitTestShardEnvironment;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The idempotency keys of the tasks in chains of timers, messages and tasks, which a second shard repeats. */
@Tag("slow")
class RepeatedWorkKeysTest {
    private record Shop(boolean isOpen) {}

    private sealed interface Request extends Command<Shop, Void> {}

    /**
     * Starts a charge, and then takes the first step of {@code plan}: a timer (t), a task (k), a task that is given up
     * (g), a message (m), one that is refused (r) or undeliverable (u), several timers and messages (f), a
     * task whose input contains the time (d), or one whose input's type depends on the release (i).
     *
     * @param path names the step among all steps
     */
    private record Step(String path, String plan) implements Request {
        @Override
        public Void run(Entity<Shop> shop) {
            if (shop.service(Shard.class).isBroken && !path.isEmpty()) {
                throw new IllegalStateException("a bug");
            }
            shop.set(new Shop(true));
            if (!path.isEmpty()) {
                shop.start("payment " + path.length(), CHARGE, path);
            }
            switch (plan.isEmpty() ? '.' : plan.charAt(0)) {
                case 't' -> shop.schedule("next", shop.now().plusSeconds(1), next("t"));
                case 'k' -> shop.start("next", RESERVE, next("k"));
                case 'g' -> shop.start("next", HOPELESS, next("g"));
                case 'm' -> shop.send(TYPE, "bob", next("m"));
                case 'r' -> shop.send(TYPE, "bob", new Refuse(), next("r"));
                case 'u' -> shop.send(TYPE, NOBODY, new Refuse(), next("u"));
                case 'f' -> fanOut(shop);
                case 'd' -> shop.start("report", CHARGE, "report " + shop.now());
                case 'i' -> shop.service(Shard.class).release.startInvoice(shop);
                default -> {}
            }
            return null;
        }

        private void fanOut(Entity<Shop> shop) {
            List<String> recipients = new ArrayList<>(List.of("a", "b"));
            if (shop.service(Shard.class).isRepetition) {
                Collections.reverse(recipients);
                shop.send(TYPE, "a", new Refuse());
            }
            for (String key : recipients) {
                shop.send(TYPE, key, next(key + 1));
                shop.send(TYPE, key, next(key + 2));
                shop.schedule(key, shop.now().plusSeconds(key.equals("a") ? 1 : 9), next(key + 3));
            }
        }

        private Step next(String step) {
            return new Step(path + step, plan.substring(1));
        }
    }

    private record Refuse() implements Request {
        @Override
        public Void run(Entity<Shop> shop) {
            throw new Refusal("unwanted", "no");
        }
    }

    private record Send(String text) implements Request {
        @Override
        public Void run(Entity<Shop> shop) {
            shop.send(TYPE, "bob", new Step(text, ""));
            return null;
        }
    }

    /** A release of the application, which has its own type for the input of an invoice. */
    private record Release<I>(Task<Shop, I> task, I input) {
        static Release<?> first() {
            record Invoice(long cents) {}
            return new Release<>(Task.of("invoice", Invoice.class), new Invoice(999));
        }

        static Release<?> withNote(String note) {
            record Invoice(long cents, String note) {}
            return new Release<>(Task.of("invoice", Invoice.class), new Invoice(999, note));
        }

        void startInvoice(Entity<Shop> shop) {
            shop.start("invoice", task, input);
        }
    }

    private static final Task<Shop, String> CHARGE = Task.of("charge", String.class);
    private static final Task<Shop, Step> RESERVE = Task.of("reserve", Step.class);
    private static final Task<Shop, Step> HOPELESS =
            Task.<Shop, Step>of("hopeless", Step.class).giveUpAfter(1).fallback((step, reason) -> step);
    private static final EntityType<Shop> TYPE = EntityType.of("shops", Shop.class, Request.class)
            .task(CHARGE)
            .task(RESERVE)
            .task(HOPELESS);
    private static final String NOBODY = "nobody";
    private static final List<String> STEPS = List.of("t", "k", "g", "m", "r", "u");

    @Test
    void eachChainGivesTheSameKeysAfterARestoreAtAnyPoint() throws IOException {
        for (String first : STEPS) {
            for (String second : STEPS) {
                String plan = first + second + first;
                for (int rounds = 0; rounds < 3; rounds++) {
                    Shard original = started(plan);
                    original.run(rounds);
                    Shard restored = original.restoredAs("shops");
                    assertThat(original.finish()).containsOnlyKeys(first, first + second, plan);
                    assertThat(original.keys).as(plan).containsAllEntriesOf(restored.finish());
                    assertThat(restored.keys).containsKey(plan);
                }
            }
        }
    }

    @Test
    void theOrderOfRecipientsAndOtherMessagesChangeNoKey() throws IOException {
        Shard original = started("tf");
        Shard restored = original.restoredAs("shops");
        assertThat(restored.finish()).hasSize(7).isEqualTo(original.finish());
    }

    @Test
    void aPeriodicTaskGetsTheKeyOfALostRunOnlyIfItsInputIsTheSame() throws IOException {
        Shard original = started("ttd");
        Shard restored = original.restoredAs("shops");
        assertThat(restored.finish()).containsEntry("tt", original.finish().get("tt"));
        restored.keys.keySet().removeIf(input -> !input.startsWith("report"));
        assertThat(restored.keys.values()).hasSize(1).doesNotContainAnyElementsOf(original.keys.values());
    }

    @Test
    void theKeysOfACallsTimerIgnoreTheInput() throws IOException {
        Shard original = started("td");
        Shard restored = original.restoredAs("shops");
        assertThat(restored.finish()).hasSize(2).isNotEqualTo(original.finish());
        assertThat(restored.keys.values()).containsExactlyElementsOf(original.keys.values());
    }

    @Test
    void aFieldThatIsAppendedToTheInputChangesTheKeyOnlyIfItIsSet() throws IOException {
        Shard original = new Shard("shops", 1, 11, Release.first());
        original.call("ann", new Step("", "tti"));
        Shard unset = original.restoredAs("shops", Release.withNote(null));
        Shard set = original.restoredAs("shops", Release.withNote("urgent"));
        assertThat(unset.finish()).containsKey("invoice").isEqualTo(original.finish());
        assertThat(set.finish().get("invoice")).isNotNull().isNotIn(original.keys.values());
    }

    @Test
    void differentTasksHaveDifferentKeys() throws IOException {
        List<String> keys = new ArrayList<>();
        Shard shard = new Shard("shops", 1, 11);
        for (String plan : List.of("tttt", "tttt", "kkkk", "mmmm", "mmmm", "rrrr", "tf", "mf")) {
            shard.keys.clear();
            shard.call("ann", new Step("", plan));
            keys.addAll(shard.finish().values());
        }
        assertThat(keys).hasSize(38).doesNotHaveDuplicates();
        assertThat(keys).allMatch(key -> UUID.fromString(key).version() == 4);
    }

    @Test
    void aCopyUnderAnotherNameStartsTasksWithOtherKeys() throws IOException {
        for (String step : STEPS) {
            Shard original = started(step + "tm");
            Shard copy = original.restoredAs("copy");
            assertThat(copy.finish().values())
                    .hasSize(3)
                    .doesNotContainAnyElementsOf(original.finish().values());
        }
    }

    @Test
    void parkedAndBlockedWorkKeepsItsKeysAlsoIfItIsOlderThanLevel11() throws IOException {
        for (int level : List.of(10, 11)) {
            Shard original = withParkedWork(level);
            original.level = 11;
            Shard restored = original.restoredAs("shops");
            Shard imported = imported(original.export());
            // Only the original parks its work once more.
            original.run(1);
            original.isBroken = false;
            assertThat(original.finish())
                    .hasSize(10)
                    .isEqualTo(restored.finish())
                    .isEqualTo(imported.finish());
            assertThat(original.keys.values()).doesNotHaveDuplicates();
        }
    }

    @Test
    void aMessageOfLevel10InTheInboxKeepsItsKeysWhereverItMoves() throws IOException {
        Shard original = new Shard("shops", 1, 10);
        original.call("ann", new Send("first"));
        original.call("ann", new Send("second"));
        original.deliver();
        original.deliver();
        original.level = 11;
        Shard restored = original.restoredAs("shops");
        original.isBroken = true;
        original.run(1);
        original.isBroken = false;
        assertThat(original.finish()).hasSize(2).isEqualTo(restored.finish());
    }

    @Test
    void belowLevel11NothingHasACause() throws IOException {
        Shard shard = withParkedWork(10);
        String file = shard.export();
        assertThat(file).contains("\"version\":1").doesNotContain("cause");
        assertThat(shard.machine.rows())
                .filteredOn(row -> row.key()[0] == RowKeys.OWNED && RowKeys.isTimer(row.key()))
                .isNotEmpty()
                .allMatch(row -> RowValueFormats.TIMER.decode(row.value()).cause() == null);

        shard.level = 11;
        String withCauses = shard.export();
        assertThatThrownBy(() -> new Shard("shops", 2, 10).load(withCauses))
                .hasMessageContaining("cause: needs level 11");
        assertThatThrownBy(() -> imported(withCauses.replace("\"cause\":\"", "\"cause\":\"0")))
                .hasMessageContaining("is damaged");
    }

    @Test
    void copiedLinesOfAFileGiveOtherKeys() throws IOException {
        String file = withParkedWork(11).export();
        assertThat(imported(file.replaceAll("\"(ann|bob|eve|joe)\"", "\"$12\""))
                        .finish()
                        .values())
                .hasSize(10)
                .doesNotContainAnyElementsOf(imported(file).finish().values());
    }

    @Test
    void aCauseDoesNotCountTowardTheLimitOfAMessage() {
        Shard below = new Shard("shops", 1, 10);
        below.call("ann", new Send("x".repeat(60_000)));
        String longest =
                "x".repeat(60_000 + Letter.MAX_BYTES - below.outbox.remove().letter().length);
        Shard shard = new Shard("shops", 1, 11);
        shard.call("ann", new Send(longest));
        assertThatThrownBy(() -> shard.call("ann", new Send(longest + "x"))).hasMessageContaining("must not exceed");
    }

    /** Released bytes and keys must stay as they are: add a file instead of changing these. */
    @Test
    void theFormatsAndKeysAreThoseOfTheFixtures() throws IOException {
        String file = Files.readString(Path.of("src/test/resources/export-2.jsonl"));
        Shard shard = imported(file);
        assertThat(shard.export()).isEqualTo(file);
        HexFormat hex = HexFormat.of();
        List<String> lines = new ArrayList<>();
        shard.machine.rows().stream()
                .filter(row -> "rpw".indexOf(row.key()[0]) >= 0)
                .forEach(row -> lines.add(hex.formatHex(row.key()) + " " + hex.formatHex(row.value())));
        shard.finish().forEach((path, key) -> lines.add("key " + path + " " + key));
        Shard upgraded = withParkedWork(10);
        upgraded.level = 11;
        upgraded.isBroken = false;
        upgraded.finish().forEach((path, key) -> lines.add("upgraded " + path + " " + key));
        assertThat(lines).isEqualTo(Files.readAllLines(Path.of("src/test/resources/causes-11.txt")));
    }

    private static Shard started(String plan) {
        Shard shard = new Shard("shops", 1, 11);
        shard.call("ann", new Step("", plan));
        return shard;
    }

    /** Parks a call's timer, a compensating command and a message, behind which another message waits. */
    private static Shard withParkedWork(int level) {
        Shard shard = new Shard("shops", 1, level);
        shard.isBroken = true;
        shard.call("ann", new Step("", "tkm"));
        shard.call("eve", new Step("", "rt"));
        shard.run(1);
        shard.call("joe", new Step("", "kt"));
        shard.call("ann", new Step("", "mt"));
        shard.call("ann", new Send("blocked"));
        shard.run(3);
        assertThat(shard.machine.storedWork().parked()).isEqualTo(4);
        return shard;
    }

    private static Shard imported(String file) throws IOException {
        Shard shard = new Shard("shops", 2, 11);
        shard.load(file);
        return shard;
    }

    /** A shard that leads itself. Its messages and attempts wait for the next round. */
    private static final class Shard implements EntityShardRouter.Shard {
        /** The idempotency key of each step's charge. */
        final Map<String, String> keys = new TreeMap<>();

        final Queue<Batch.Send> outbox = new ArrayDeque<>();
        final InMemoryShard machine;
        final Release<?> release;
        int level;
        boolean isBroken;
        boolean isRepetition;
        private final long source;
        private final Queue<Runnable> attempts = new ArrayDeque<>();
        private final Queue<TestShardBatchContext.LocalCall> calls = new ArrayDeque<>();
        private RecordingEffects<ShardRequest> log = new RecordingEffects<>(Instant.EPOCH);
        private Instant now = Instant.ofEpochSecond(1_000_000);

        Shard(String name, long source, int level) {
            this(name, source, level, null);
        }

        Shard(String name, long source, int level, Release<?> release) {
            this.release = release;
            this.source = source;
            this.level = level;
            ServiceAndTaskHandlerRegistry services = new ServiceAndTaskHandlerRegistry();
            services.add(Shard.class, this);
            services.add(CHARGE, (path, attempt) -> {
                keys.put(path, attempt.idempotencyKey());
                return null;
            });
            if (release != null) {
                services.add(release.task(), (invoice, attempt) -> {
                    keys.put("invoice", attempt.idempotencyKey());
                    return null;
                });
            }
            services.add(RESERVE, (step, attempt) -> step);
            services.add(HOPELESS, (step, attempt) -> {
                throw new IOException("the provider is down");
            });
            machine = new InMemoryShard(release == null ? TYPE : TYPE.task(release.task()), name + "/0");
            machine.setEnvironment(new UnitTestShardEnvironment(services, () -> now, attempts::add, now));
        }

        /** Returns a shard with this one's rows and outbox, and a later time. */
        Shard restoredAs(String name) throws IOException {
            return restoredAs(name, release);
        }

        Shard restoredAs(String name, Release<?> deployed) throws IOException {
            Shard restored = new Shard(name, name.equals(TYPE.name()) ? source : source + 1, level, deployed);
            ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
            machine.snapshot().writeTo(snapshot);
            restored.machine.restore(new ByteArrayInputStream(snapshot.toByteArray()));
            restored.outbox.addAll(outbox);
            restored.log = log;
            restored.now = now.plus(Duration.ofDays(1));
            restored.isRepetition = true;
            return restored;
        }

        void call(String key, Request command) {
            new EntityClient<>(EntitySchema.of(TYPE), EntityShardRouter.toOne(this), null)
                    .of(key)
                    .call(command)
                    .join();
        }

        String export() throws IOException {
            ByteArrayOutputStream file = new ByteArrayOutputStream();
            new EntityExporter(sender(), List::of).writeTo(file, items -> {});
            return file.toString(UTF_8);
        }

        void load(String file) throws IOException {
            new EntityImporter(sender(), new ByteArrayInputStream(file.getBytes(UTF_8)), 1).run(true, items -> {});
        }

        private ExportImportRequestSender sender() {
            return new ExportImportRequestSender(TYPE.name(), EntityShardRouter.toOne(this));
        }

        Map<String, String> finish() {
            run(12);
            return keys;
        }

        /** Runs rounds in which each chain takes at most one step. */
        void run(int rounds) {
            for (int round = 0; round < rounds; round++) {
                now = now.plusSeconds(5);
                deliver();
                while (!attempts.isEmpty()) {
                    attempts.remove().run();
                }
                settle();
            }
        }

        /** Delivers one message to each recipient, because a second one would replace the task of the first. */
        void deliver() {
            Set<String> recipients = new HashSet<>();
            for (Batch.Send send : List.copyOf(outbox)) {
                if (!recipients.add(send.key())) {
                    continue;
                }
                outbox.remove(send);
                machine.apply(
                        send.key().equals(NOBODY)
                                ? machine.onReturned(new Returned(send.shards(), "undeliverable", send.letter()))
                                        .orElseThrow()
                                : ShardRequest.CODEC.decode(send.letter()),
                        log);
            }
        }

        private void settle() {
            TestShardBatchContext turn = new TestShardBatchContext(calls, now, 0) {
                @Override
                public long source() {
                    return source;
                }

                @Override
                public int requiredLevel() {
                    return level;
                }
            };
            for (ShardRequest batch; (batch = machine.decide(turn).orElse(null)) != null; ) {
                machine.apply(batch, log);
                outbox.addAll(((Batch) batch).messages());
            }
        }

        @Override
        public <T> CompletableFuture<T> call(
                ShardRequest request,
                DecidingStateMachine.Mode mode,
                Duration timeout,
                Function<ShardResponse, T> reader) {
            var call = new TestShardBatchContext.LocalCall(request, mode);
            calls.add(call);
            settle();
            return CompletableFuture.completedFuture(call.outcome().orElseThrow())
                    .thenApply(reader);
        }
    }
}
