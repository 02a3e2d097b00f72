package dev.coracle.entities;

import static dev.coracle.entities.Account.BOOKED;
import static dev.coracle.entities.Account.TYPE;
import static dev.coracle.entities.Account.rule;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.coracle.Codec;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.entities.Account.Book;
import dev.coracle.entities.Account.Open;
import dev.coracle.entities.Account.Pay;
import dev.coracle.entities.Account.Run;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.leader.CrossShardPoisonJobTracker;
import dev.coracle.entities.internal.local.TestShardBatchContext;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drives the shards of one host second by second. A simulated crash discards the batch and starts a new term. */
@Tag("slow")
class HarmfulJobsTest {
    private static final Instant START = Instant.ofEpochSecond(1_000_000);

    private List<InMemoryShard> shards = newShards();
    private InMemoryShard first = shards.get(0);
    private final RecordingEffects<ShardRequest> log = new RecordingEffects<>(Instant.EPOCH);
    private final Queue<TestShardBatchContext.LocalCall> calls = new ArrayDeque<>();

    /** The seconds in which the process has crashed. */
    private final List<Integer> ends = new ArrayList<>();

    private final List<Long> booked = new ArrayList<>();
    private boolean hasEnded;
    private final Run fatal = rule(account -> hasEnded = true);
    private final Run harmless = rule(new Book(1)::run);
    private double responding = 1;
    private long roomBytes = Long.MAX_VALUE;
    private int second;
    private final List<Batch> applied = new ArrayList<>();

    private static List<InMemoryShard> newShards() {
        CrossShardPoisonJobTracker hostSuspects = new CrossShardPoisonJobTracker();
        return IntStream.range(0, 8)
                .mapToObj(i -> ShardAccess.withSchemas(new InMemoryShard(TYPE, "accounts/" + i, hostSuspects)))
                .toList();
    }

    /** Keeps only the rows. */
    private void restart() {
        List<InMemoryShard> before = shards;
        shards = newShards();
        first = shards.get(0);
        for (int i = 0; i < shards.size(); i++) {
            byte[] snapshot = Codec.list(Codec.records(Batch.Write.class))
                    .encode(before.get(i).rows());
            InMemoryShard shard = shards.get(i);
            assertThatNoException().isThrownBy(() -> shard.restore(new ByteArrayInputStream(snapshot)));
        }
    }

    private boolean step(InMemoryShard shard) {
        Batch batch = (Batch) shard.decide(new TestShardBatchContext(calls, START.plusSeconds(second), 0) {
                    @Override
                    public long term() {
                        return ends.size() + 1;
                    }

                    @Override
                    public double respondingPart() {
                        return responding;
                    }

                    @Override
                    public long roomBytes() {
                        return roomBytes;
                    }
                })
                .orElse(null);
        if (batch == null || hasEnded) {
            return false;
        }
        shard.apply(batch, log);
        applied.add(batch);
        batch.events().forEach(emit -> booked.add(BOOKED.codec().decode(emit.event())));
        batch.messages().forEach(message -> shard.apply(ShardRequest.CODEC.decode(message.letter()), log));
        return true;
    }

    private void runUntil(int end) {
        for (; second < end; second++) {
            // After a restart, any shard may be the first to have a leader.
            for (int i = 0; i < shards.size() && !hasEnded; i++) {
                for (int batches = 0; step(shards.get((second + i) % shards.size())); batches++) {
                    assertThat(batches).isLessThan(2000);
                }
            }
            if (hasEnded) {
                hasEnded = false;
                ends.add(second++);
                restart();
            }
        }
    }

    private ShardResponse send(InMemoryShard shard, ShardRequest request) {
        var call = new TestShardBatchContext.LocalCall(request, DecidingStateMachine.Mode.ADMINISTRATION);
        calls.add(call);
        step(shard);
        return call.outcome().orElseThrow();
    }

    private void sendToAll(ShardRequest request) {
        shards.forEach(shard -> send(shard, request).orThrow());
    }

    private void receive(InMemoryShard shard, String key, Command<Account, ?> job) {
        byte[] command = EntitySchema.of(TYPE).requests().encode(job);
        shard.apply(new Letter(key, command, "bob", "accounts", "", command, null), log);
    }

    private long parked() {
        return shards.stream().mapToLong(shard -> shard.storedWork().parked()).sum();
    }

    private List<String> warnings() {
        return shards.stream().flatMap(shard -> shard.warnings().stream()).toList();
    }

    /** Crashes the process while the first shard has a mark in its log. */
    private void crashUnderMark() {
        ends.add(second);
        step(first);
        assertThat(first.state().head().progress().mark()).isNotNull();
        ends.add(second);
    }

    private void schedule(InMemoryShard shard, String key, int due, Command<Account, ?> job) {
        Run call = rule(account -> {
            account.set(new Account(0));
            account.schedule("t", START.plusSeconds(due), job);
        });
        send(shard, new ShardRequest.Call(key, EntitySchema.of(TYPE).requests().encode(call), 0, null, 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aClassThatAlwaysCrashesIsPausedInAllShardsUntilItIsResumed(boolean areTimers) {
        List<Command<Account, ?>> jobs = List.of(fatal, harmless, new Book(2));
        for (int i = 0; i < 120; i++) {
            schedule(shards.get(i % 8), "k" + i, 1 + i / 4, areTimers ? jobs.get(i % 3) : new Open(0));
        }
        for (int i = 0; i < 120 && !areTimers; i++) {
            receive(shards.get(i % 8), "k" + i, jobs.get(i % 3));
        }
        runUntil(100);
        int crashes = ends.size();
        assertThat(crashes).isBetween(3, 6);
        assertThat(Collections.frequency(booked, 2L)).isEqualTo(40);
        runUntil(1000);
        assertThat(ends).hasSize(crashes);
        assertThat(warnings()).singleElement().asString().contains("of Run are paused");

        fatal.deploy(new Book(3)::run);
        sendToAll(new ShardRequest.Resume("Run"));
        runUntil(1005);
        assertThat(booked).hasSize(120);
        assertThat(warnings()).isEmpty();
        assertThat(parked()).isZero();
    }

    @Test
    void oneCrashDelaysOnlyTheMarkedJobAndReturnsNoMessage() {
        IntStream.range(0, 20).forEach(i -> schedule(first, "k" + i, 1, new Book(1)));
        second = 1;
        crashUnderMark();
        IntStream.range(0, 1500).forEach(i -> receive(first, "k0", new Book(1)));
        responding = 2.0 / 3;
        for (int batches = 0; step(first); batches++) {
            assertThat(batches).isLessThan(2000);
            assertThat(parked()).isLessThanOrEqualTo(1);
            assertThat(warnings()).isEmpty();
        }
        assertThat(booked).hasSize(1520);
        assertThat(applied).allMatch(batch -> batch.messages().isEmpty());
    }

    @Test
    void aSlowFailoverOfOneShardDelaysNoOtherShard() {
        InMemoryShard other = shards.get(1);
        schedule(first, "ann", 1, new Book(1));
        schedule(other, "bob", 30, new Book(2));
        second = 1;
        crashUnderMark();
        second = 30;
        step(other);
        step(other);
        assertThat(booked).containsExactly(2L);
    }

    @Test
    void crashesDuringDifferentJobsPauseNothing() {
        for (int i = 0; i < 5; i++) {
            schedule(first, "k" + i, ++second + 1, new Book(1));
            second++;
            crashUnderMark();
            runUntil(second + 1);
            assertThat(booked).hasSize(i + 1);
        }
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aHarmlessJobThatWasBlamedForTheSameCrashIsRetriedSeparately() {
        InMemoryShard other = shards.get(1);
        schedule(first, "ann", 1, fatal);
        schedule(other, "bob", 1, new Book(2));
        ends.add(0);
        // Both shards log their marks before either runs its job.
        for (second = 1; second < 50; second++) {
            for (int batches = 0; batches < 4 && !hasEnded; batches++) {
                step(first);
                step(other);
            }
            if (hasEnded) {
                hasEnded = false;
                ends.add(second);
            }
        }
        assertThat(ends).hasSize(3);
        assertThat(booked).containsExactly(2L);
    }

    /** Fails if a shard runs other jobs while its suspect waits, because those jobs crash the retry of another shard. */
    @Test
    void aShardWhoseSuspectWaitsCausesNoPauseOfAHarmlessClass() {
        InMemoryShard other = shards.get(1);
        schedule(first, "ann", 1, new Book(2));
        IntStream.range(0, 9).forEach(i -> schedule(other, "k" + i, 1, fatal));
        second = 1;
        ends.add(0);
        List.of(first, other).forEach(this::step);
        ends.add(second);
        // Both shards park their suspects. The first shard gets the turn, but is slow to commit its mark.
        List.of(first, other, first, other, other).forEach(this::step);
        runUntil(50);
        assertThat(warnings()).singleElement().asString().contains("of Run are paused");
        assertThat(booked).containsExactly(2L);
    }

    @Test
    void aSuccessfulRetryOfThePoisonMessageEndsOnlyAnAutomaticPause() {
        schedule(first, "ann", 1, fatal);
        schedule(shards.get(1), "bob", 50, harmless);
        schedule(shards.get(1), "eve", 50, new Book(2));
        sendToAll(new ShardRequest.Pause("Book"));
        runUntil(100);
        assertThat(ends).hasSize(3);
        fatal.deploy(new Book(3)::run);
        send(first, new ShardRequest.Unpark(new ParkedJobId("ann", 2), false));
        runUntil(102);
        assertThat(booked).containsExactly(3L, 1L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Book", EntityAdmin.ALL_CLASSES})
    void pausedWorkWaitsWithoutWritesAndThenRunsInOrder(String paused) {
        IntStream.range(0, 600).forEach(i -> schedule(first, "k" + i, 700 - i, new Book(700 - i)));
        schedule(first, "ann", 800, harmless);
        sendToAll(new ShardRequest.Pause(paused));
        runUntil(801);
        applied.clear();
        runUntil(1000);
        assertThat(applied).allMatch(batch -> batch.writes().isEmpty());
        assertThat(booked).isEqualTo(paused.equals("Book") ? List.of(1L) : List.of());
        assertThat(parked()).isEqualTo(601 - booked.size());

        booked.clear();
        sendToAll(new ShardRequest.Resume(paused));
        runUntil(1001);
        assertThat(booked.subList(0, 600)).isSorted();
        assertThat(parked()).isZero();
    }

    @Test
    void resumingOneClassFindsItsWorkBehindThatOfAnother() {
        IntStream.range(0, 1200).forEach(i -> schedule(first, "k" + i, 1, new Book(2)));
        schedule(first, "ann", 2, harmless);
        sendToAll(new ShardRequest.Pause("Book"));
        sendToAll(new ShardRequest.Pause("Run"));
        runUntil(3);
        sendToAll(new ShardRequest.Resume("Run"));
        runUntil(4);
        assertThat(booked).containsExactly(1L);
    }

    @Test
    void aPauseNeedsACommandClass() {
        assertThat(send(first, new ShardRequest.Pause("Bookings")).problem().text())
                .endsWith("[Book, Open, Pay, Run]");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aSuspicionOfTheEarlierReleasePausesNothing() {
        var end = ShardCountersAndCursors.Cursor.END;
        var suspicions = List.of(new ShardCountersAndCursors.Suspicion("Book", 3, START.toEpochMilli()));
        var stored = new ShardCountersAndCursors(
                0,
                0,
                0,
                0,
                end,
                end,
                end,
                end,
                null,
                ShardCountersAndCursors.NONE.counts(),
                suspicions,
                Map.of(),
                null);
        first.apply(new Batch(0, stored, List.of(), List.of(), List.of()), log);
        schedule(first, "ann", 0, new Book(1));
        runUntil(1);
        assertThat(booked).containsExactly(1L);
        assertThat(first.state().head().progress().suspicions()).isEmpty();
    }

    @Test
    void aLongLineNeitherFillsTheInboxNorDelaysOtherEntities() {
        schedule(first, "ann", 0, new Open(0));
        schedule(first, "bob", 0, new Open(0));
        Run bad = Account.broken();
        receive(first, "ann", bad);
        IntStream.range(0, 3000).forEach(i -> receive(first, "ann", new Book(1)));
        runUntil(1);
        assertThat(first.storedWork().waitingMessages()).isEqualTo(3000);
        assertThat(first.receivedBytes()).isZero();

        bad.deploy(account -> {});
        step(first);
        receive(first, "bob", new Book(2));
        assertThat(first.receivedBytes()).isBetween(1L, 100L);
        runUntil(2);
        assertThat(booked).hasSize(3001);
        assertThat(booked.indexOf(2L)).isLessThan(3);
        assertThat(first.state().head().inboxBytes()).isZero();
    }

    @Test
    void aFullShardRunsTheTimersThatHaveNoEffects() {
        List<String> ran = new ArrayList<>();
        Run silent = rule(account -> ran.add(account.key()));
        IntStream.range(0, 600).forEach(i -> schedule(first, "k" + i, 1, new Book(1)));
        schedule(first, "ann", 2, silent);
        roomBytes = 0;
        runUntil(4);
        schedule(first, "past", 0, silent);
        schedule(first, "later", 5, silent);
        runUntil(6);
        assertThat(ran).containsExactly("ann", "past", "later");
        assertThat(booked).isEmpty();
        assertThat(parked()).isZero();

        roomBytes = Long.MAX_VALUE;
        runUntil(7);
        assertThat(booked).hasSize(600);
    }

    /** Released bytes must stay readable: add a file instead of changing this one. */
    @Test
    void theFormatsOfPausesAreThoseOfTheFixture() throws IOException {
        List<String> lines = new ArrayList<>();
        HexFormat hex = HexFormat.of();
        schedule(first, "ann", 1, fatal);
        runUntil(20);
        for (ShardRequest request : List.of(
                new ShardRequest.Pause("Book"), new ShardRequest.ListPaused(), new ShardRequest.Resume("Run"))) {
            lines.add("request " + hex.formatHex(ShardRequest.CODEC.encode(request)));
            lines.add("answer " + hex.formatHex(ShardResponse.CODEC.encode(send(first, request))));
        }
        applied.stream()
                .filter(batch -> !batch.progress().suspicions().isEmpty())
                .forEach(batch -> lines.add("batch " + hex.formatHex(ShardRequest.CODEC.encode(batch))));
        assertThat(lines).isEqualTo(Files.readAllLines(Path.of("src/test/resources/pauses-9.txt")));
    }

    @Test
    void aChainThatDoublesStopsGrowing() {
        Run twice = rule(account -> {});
        twice.deploy(account -> List.of("a", "b").forEach(key -> account.send(TYPE, key, twice)));
        // Begins near both limits, to save time.
        var end = ShardCountersAndCursors.Cursor.END;
        var crowded = new ShardCountersAndCursors(
                0,
                0,
                0,
                99_000,
                end,
                end,
                end,
                end,
                null,
                ShardCountersAndCursors.NONE.counts(),
                List.of(),
                Map.of(),
                null);
        first.apply(new Batch(0, crowded, List.of(), List.of(), List.of()), log);
        first.apply(
                new Letter(
                        "a", EntitySchema.of(TYPE).requests().encode(twice), "b", "accounts", "", null, null, 10, null),
                log);
        schedule(first, "bob", 3, new Pay("bob", 0));
        runUntil(10);
        assertThat(first.storedWork().waitingMessages()).isBetween(1000L, 10_000L);
        assertThat(first.storedWork().parked()).isEqualTo(99_002);
        assertThat(booked).hasSize(2);
    }
}
