package dev.coracle.entities;

import static dev.coracle.entities.Account.BOOKED;
import static dev.coracle.entities.Account.TYPE;
import static dev.coracle.entities.Account.rule;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.entities.Account.Book;
import dev.coracle.entities.Account.Open;
import dev.coracle.entities.Account.Pay;
import dev.coracle.entities.Account.Run;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Input;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.Progress;
import dev.coracle.entities.internal.format.WorkId;
import dev.coracle.entities.internal.leader.Neighbours;
import dev.coracle.entities.internal.local.LocalTurn;
import dev.coracle.entities.internal.schema.Schema;
import dev.coracle.entities.internal.shard.MapShard;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drives the shards of one host second by second. A rule that ends the process discards its batch, and gives all shards a new term. */
class HarmfulJobsTest {
    private static final Instant START = Instant.ofEpochSecond(1_000_000);

    private final Neighbours neighbours = new Neighbours();
    private final List<MapShard> shards = IntStream.range(0, 8)
            .mapToObj(i -> new MapShard(TYPE, "accounts/" + i, neighbours))
            .toList();
    private final MapShard first = shards.get(0);
    private final RecordingEffects<Input> log = new RecordingEffects<>(Instant.EPOCH);
    private final Queue<LocalTurn.LocalCall> calls = new ArrayDeque<>();

    /** The seconds in which the process has ended. */
    private final List<Integer> ends = new ArrayList<>();

    private final List<Long> booked = new ArrayList<>();
    private boolean hasEnded;
    private final Run fatal = rule(account -> hasEnded = true);
    private final Run harmless = rule(new Book(1)::run);
    private double responding = 1;
    private int second;

    private boolean step(MapShard shard) {
        Batch batch = (Batch) shard.decide(new LocalTurn(calls, START.plusSeconds(second), 0) {
                    @Override
                    public long term() {
                        return ends.size() + 1;
                    }

                    @Override
                    public double respondingPart() {
                        return responding;
                    }

                    @Override
                    public boolean isTimeForRisks() {
                        return second % 6 == 0;
                    }
                })
                .orElse(null);
        if (batch == null || hasEnded) {
            return false;
        }
        shard.apply(batch, log);
        batch.events().forEach(emit -> booked.add(BOOKED.codec().decode(emit.event())));
        batch.messages().forEach(message -> shard.apply(Input.CODEC.decode(message.letter()), log));
        return true;
    }

    private void runUntil(int end) {
        for (; second < end; second++) {
            // After a restart, any shard may be the first to have a leader.
            for (int i = 0; i < shards.size() && !hasEnded; i++) {
                for (int batches = 0; step(shards.get((second + i) % shards.size())); batches++) {
                    assertThat(batches).isLessThan(100);
                }
            }
            if (hasEnded) {
                hasEnded = false;
                ends.add(second++);
            }
        }
    }

    private void send(MapShard shard, Input request) {
        calls.add(new LocalTurn.LocalCall(request, DecidingStateMachine.Mode.ADMINISTRATION));
        step(shard);
    }

    private void schedule(MapShard shard, String key, int due, Command<Account, ?> job) {
        Run call = rule(account -> {
            account.set(new Account(0));
            account.schedule("t", START.plusSeconds(due), job);
        });
        send(shard, new Input.Call(key, Schema.of(TYPE).requests().encode(call), 0, null));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aClassEndsFewLeadersHoweverManyJobsAndShardsItHas(boolean areTimers) {
        for (int i = 0; i < 120; i++) {
            Command<Account, ?> job =
                    List.<Command<Account, ?>>of(fatal, harmless, new Book(2)).get(i % 3);
            MapShard shard = shards.get(i % 8);
            schedule(shard, "k" + i, 1 + i / 4, areTimers ? job : new Open(0));
        }
        for (int i = 0; i < 120 && !areTimers; i++) {
            byte[] job = Schema.of(TYPE)
                    .requests()
                    .encode(List.of(fatal, harmless, new Book(2)).get(i % 3));
            shards.get(i % 8).apply(new Letter("k" + i, job, "bob", "accounts", "", null, null), log);
        }
        runUntil(50);
        assertThat(ends).hasSize(3);
        assertThat(Collections.frequency(booked, 2L)).isEqualTo(40);
        runUntil(1800);
        assertThat(ends).hasSizeBetween(5, 9);
        for (int i = 4; i < ends.size(); i++) {
            assertThat(ends.get(i) - ends.get(i - 1)).isGreaterThanOrEqualTo(300);
        }
        assertThat(ends.subList(2, ends.size())).allMatch(end -> end % 6 == 0);

        fatal.deploy(new Book(3)::run);
        runUntil(5500);
        assertThat(booked).hasSize(120);
        assertThat(shards)
                .allMatch(shard -> shard.state().head().progress().suspicions().isEmpty());
    }

    @Test
    void aClassThatWasBlamedWithAHarmfulOneIsTriedApartFromIt() {
        MapShard other = shards.get(1);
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

    @Test
    void innocentJobsRunAlthoughAHostStaysLost() {
        schedule(first, "ann", 1, fatal);
        schedule(shards.get(1), "bob", 10, harmless);
        responding = 2.0 / 3;
        runUntil(60);
        assertThat(ends).hasSize(2);
        assertThat(booked).isEmpty();
        fatal.deploy(new Book(3)::run);
        runUntil(100);
        assertThat(booked).containsExactlyInAnyOrder(1L, 3L);
    }

    @Test
    void aRepetitionThatReturnsEndsTheSuspicion() {
        schedule(first, "ann", 1, fatal);
        schedule(shards.get(1), "bob", 103, harmless);
        runUntil(100);
        assertThat(ends).hasSize(4);
        fatal.deploy(new Book(3)::run);
        send(first, new Input.Unpark(new WorkId("ann", 2), false));
        runUntil(104);
        assertThat(booked).containsExactly(3L, 1L);
    }

    @Test
    void aChainThatDoublesStopsGrowing() {
        Run twice = rule(account -> {});
        twice.deploy(account -> List.of("a", "b").forEach(key -> account.send(TYPE, key, twice)));
        // Begins near both limits, to save time.
        var end = Progress.Cursor.END;
        var crowded =
                new Progress(0, 0, 0, 0, end, end, end, end, null, new Progress.Counts(0, 0, 0, 99_000), List.of());
        first.apply(new Batch(0, crowded, List.of(), List.of(), List.of()), log);
        first.apply(
                new Letter("a", Schema.of(TYPE).requests().encode(twice), "b", "accounts", "", null, null, 10), log);
        schedule(first, "bob", 3, new Pay("bob", 0));
        runUntil(10);
        assertThat(first.storedWork().waitingMessages()).isBetween(100_000L, 101_024L);
        assertThat(first.storedWork().parked()).isEqualTo(2);
        assertThat(booked).hasSize(2);
    }
}
