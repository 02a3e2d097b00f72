package dev.coracle.entities;

import static dev.coracle.entities.Account.BOOKED;
import static dev.coracle.entities.Account.NOTES;
import static dev.coracle.entities.Account.TYPE;
import static dev.coracle.entities.Account.broken;
import static dev.coracle.entities.Account.rule;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.entities.Account.Book;
import dev.coracle.entities.Account.Bookings;
import dev.coracle.entities.Account.Open;
import dev.coracle.entities.Account.Pay;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.ParkedJobId;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardMetadata;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.local.TestShardBatchContext;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.EntityValueCodec;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.internal.shard.UntaggedValues;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.records.GenericTypeValueCodec;
import dev.coracle.testsupport.Mutations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Drives one shard batch by batch. */
class ShardTest {
    private final Queue<TestShardBatchContext.LocalCall> calls = new ArrayDeque<>();
    private final RecordingEffects<ShardRequest> log = new RecordingEffects<>(Instant.EPOCH);
    private final List<Batch> batches = new ArrayList<>();
    private boolean storesUntagged;
    private InMemoryShard shard = ShardAccess.withSchemas(new InMemoryShard(TYPE, "accounts/0"));
    private Instant now = Instant.ofEpochSecond(1_000_000);

    private static byte[] bytes(Object request) {
        return EntitySchema.of(TYPE).requests().encode(request);
    }

    private TestShardBatchContext.LocalCall queue(ShardRequest request) {
        var call = new TestShardBatchContext.LocalCall(request, DecidingStateMachine.Mode.SINGLE);
        calls.add(call);
        return call;
    }

    private TestShardBatchContext.LocalCall call(Command<Account, ?> command) {
        return queue(withSchema(new ShardRequest.Call("ann", bytes(command), 0, null, 0)));
    }

    /** Returns the request of a client below level 9 as a current client sends it. */
    private static ShardRequest withSchema(ShardRequest request) {
        var version = EntitySchema.of(TYPE).version();
        ToLongFunction<byte[]> result = bytes ->
                version.classNamed(new SchemaTaggedValue(bytes).className()).result().schema.id;
        if (request instanceof ShardRequest.Call call) {
            return new ShardRequest.Call(
                    call.key(), call.command(), 0, call.requestKey(), result.applyAsLong(call.command()));
        } else if (request instanceof ShardRequest.Ask ask) {
            return new ShardRequest.Ask(ask.key(), ask.query(), 0, result.applyAsLong(ask.query()));
        } else if (request instanceof ShardRequest.ListStates list) {
            return new ShardRequest.ListStates(list.after(), list.limit(), 0, version.state.schema.id);
        }
        return request instanceof ShardRequest.Find find
                ? new ShardRequest.Find(find.key(), 0, version.state.schema.id)
                : request;
    }

    private void receive(byte[] command) {
        shard.apply(new Letter("ann", command, "bob", "accounts", "", null, null), log);
    }

    private Batch decide() {
        Batch batch = (Batch) shard.decide(ShardAccess.turn(calls, now, 1, storesUntagged ? 10 : 11))
                .orElse(null);
        return storesUntagged && batch != null ? UntaggedValues.of(batch) : batch;
    }

    private void settle() {
        for (Batch batch = decide(); batch != null; batch = decide()) {
            batches.add(batch);
            shard.apply(batch, log);
            checkCounts();
        }
    }

    private void checkCounts() {
        var rows = shard.rows().stream().map(Batch.Write::key).toList();
        var work = shard.storedWork();
        assertThat(work.timers())
                .isEqualTo(rows.stream()
                        .filter(row -> row[0] == RowKeys.OWNED && RowKeys.isTimer(row))
                        .count());
        assertThat(work.keys())
                .isEqualTo(rows.stream().filter(row -> row[0] == RowKeys.KEPT).count());
        assertThat(work.waitingMessages())
                .isEqualTo(rows.stream()
                        .filter(row -> row[0] == RowKeys.INBOX || row[0] == RowKeys.WAITING)
                        .count());
    }

    @Test
    void aClientWithoutSchemasIsRefusedBeforeItsCommandRuns() {
        var old = queue(new ShardRequest.Call("ann", bytes(new Open(1)), 0, null, 0));
        settle();
        for (ShardResponse response :
                List.of(old.outcome().orElseThrow(), shard.query(new ShardRequest.Find("ann", 0, 0)))) {
            assertThat(response.toString()).contains("upgrade the client");
        }
        assertThat(shard.query(withSchema(new ShardRequest.Find("ann", 0, 0))).value())
                .isEmpty();
    }

    @Test
    void onlyABatchOnTheLastOneIsAccepted() {
        call(new Open(1));
        Batch first = decide();
        call(new Open(2));
        Batch rival = decide();
        assertThat(shard.query(withSchema(new ShardRequest.Find("ann", 0, 0))).value())
                .isEmpty();
        shard.apply(first, log);
        assertThatThrownBy(() -> shard.apply(rival, log)).isInstanceOf(CommandRefusedException.class);
        call(new Open(3));
        Batch refusal = decide();
        assertThat(refusal.writes()).isEmpty();
        assertThatThrownBy(() -> new InMemoryShard(TYPE, "accounts/0").apply(refusal, log))
                .hasMessageContaining("lacks the batch");
    }

    @Test
    void callsTimersAndMessagesShareABoundedBatch() {
        call(new Open(0));
        call(rule(account ->
                IntStream.range(0, 600).forEach(i -> account.schedule("t" + i, now.plusSeconds(1), new Book(1)))));
        settle();
        now = now.plusSeconds(1);
        for (int i = 0; i < 600; i++) {
            call(new Book(2));
            receive(bytes(new Book(3)));
        }
        assertThat(decide().events().stream()
                        .collect(Collectors.groupingBy(emit -> emit.event()[7], Collectors.counting()))
                        .values())
                .containsExactly(512L, 512L, 512L);
        for (int i = 0; i < 6; i++) {
            String key = "n" + i;
            int size = i % 2 == 0 ? 300_000 : 1_048_000;
            call(rule(account -> account.table(NOTES).put(key, "x".repeat(size))));
        }
        settle();
        assertThat(batches.stream()
                        .mapToInt(batch -> ShardRequest.CODEC.encode(batch).length)
                        .max()
                        .orElseThrow())
                .isBetween(1 << 20, Batch.MAX_BYTES);
    }

    @Test
    void aRefusedMessageWithoutACompensatingCommandIsCountedAndLogged() {
        Logger logger = (Logger) LoggerFactory.getLogger(Entities.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        byte[] refused = bytes(rule(account -> {
            throw new Refusal("closed", "no\nentry");
        }));
        try {
            shard.apply(new Letter("ann", refused, "bob", "accounts", "", bytes(new Book(1)), null), log);
            IntStream.range(0, 15).forEach(message -> receive(refused));
            settle();
            now = now.plus(Duration.ofMinutes(1));
            receive(refused);
            settle();
        } finally {
            logger.detachAppender(lines);
        }

        assertThat(shard.droppedMessages()).isEqualTo(16);
        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains("refused as closed"))
                .hasSize(11)
                .last()
                .isEqualTo("\"accounts/0\" drops the message Run from accounts \"bob\" to \"ann\", which has no"
                        + " compensating command and was refused as closed: no entry (16 since the start)");
    }

    @Test
    void aRefusedTimerIsLogged() {
        Logger logger = (Logger) LoggerFactory.getLogger(Entities.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        try {
            call(new Open(0));
            call(rule(account -> {
                account.schedule("accepted", now, new Book(1));
                account.schedule("refused", now, new Open(0));
            }));
            settle();
        } finally {
            logger.detachAppender(lines);
        }

        assertThat(shard.droppedMessages()).isZero();
        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains("drops"))
                .singleElement()
                .asString()
                .startsWith(
                        "\"accounts/0\" drops the timer or task result Open of \"ann\", which was refused as exists");
    }

    @Test
    void aDeletedEntityLeavesNoRowAndRunsNoTimer() {
        queue(new ShardRequest.Call("ann", bytes(new Open(0)), 0, "key", 1));
        call(rule(account -> {
            account.schedule("bad", now, broken());
            for (int i = 0; i < 700; i++) {
                account.table(NOTES).put("n" + i, "");
                account.schedule("t" + i, now.plusMillis(5), new Book(1));
            }
        }));
        settle();
        assertThat(shard.storedWork().parked()).isOne();
        var again = call(rule(account -> {
            account.delete();
            account.create(new Account(0));
            assertThat(account.table(NOTES).first(1).entries()).isEmpty();
        }));
        shard.apply(decide(), log);
        now = now.plus(Duration.ofDays(2));
        settle();
        assertThat(again.outcome().orElseThrow().problem()).isNull();
        assertThat(shard.rows())
                .extracting(row -> (char) row.key()[0])
                .containsOnly('H', 'S', 's')
                .containsOnlyOnce('s');
        assertThat(shard.storedWork()).isEqualTo(DecidingStateMachine.StoredWork.NONE);
        assertThat(log.events(BOOKED)).isEmpty();
    }

    @Test
    void aFailureOfTheStorageDiscardsTheBatchEvenIfTheRuleCatchesIt() {
        shard = new InMemoryShard(TYPE, "accounts/0", rows -> new RowStore() {
            @Override
            public byte[] get(byte[] key) {
                if (key[0] == RowKeys.STATE) {
                    throw new UncheckedIOException(new IOException("disk"));
                }
                return rows.get(key);
            }

            @Override
            public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {
                rows.scan(from, end, descending, visitor);
            }

            @Override
            public void write(List<Batch.Write> writes) {
                rows.write(writes);
            }
        });
        settle();
        call(rule(account -> assertThatThrownBy(account::state)));
        assertThatThrownBy(this::decide).isInstanceOf(UncheckedIOException.class);
    }

    record Later(long cents, String owner) {}

    @Test
    void aRowOfALaterVersionIsNeverShortenedButCallersReadIt() {
        byte[] later = Codec.records(Later.class).encode(new Later(5, "Ann"));
        shard.apply(
                new Batch(
                        0,
                        ShardMetadata.NONE.progress(),
                        List.of(new Batch.Write(
                                RowKeys.state("ann"),
                                RowValueFormats.STATE.encode(new RowValueFormats.State(1, later)))),
                        List.of(),
                        List.of()),
                log);
        var call = call(rule(account -> {
            assertThatThrownBy(account::state);
            account.set(new Account(0));
        }));
        settle();
        RaftException failure = call.outcome().orElseThrow().problem().exception();
        assertThat(failure.certainty()).isEqualTo(RaftException.Certainty.RETRY);
        assertThat(failure).hasMessageContaining("cannot decode the state for \"ann\"");
        ShardResponse found = shard.query(withSchema(new ShardRequest.Find("ann", 0, 0)));
        assertThat(found.value()).isEqualTo(later);
        assertThat(EntitySchema.of(TYPE).states().read(later, found)).isEqualTo(new Account(5));
        var newer = new GenericTypeValueCodec(Later[].class);
        assertThat(new GenericTypeValueCodec(Account[].class)
                        .decodeResult(newer.encode(new Later[] {new Later(1, "a"), new Later(2, "b")}), newer.shape()))
                .isEqualTo(new Account[] {new Account(1), new Account(2)});
    }

    @Test
    void aClientBelowLevel9IsRefusedBeforeItsCommandRuns() {
        call(new Open(5));
        settle();
        batches.clear();
        assertThat(requests())
                .filteredOn(ShardRequest.Versioned.class::isInstance)
                .hasSize(4)
                .allSatisfy(request -> assertThat(serve(request).problem().exception())
                        .hasMessageContaining("upgrade the client")
                        .returns(RaftException.Certainty.NOT_DONE, RaftException::certainty));
        assertThat(batches)
                .allMatch(batch -> batch.writes().isEmpty() && batch.messages().isEmpty());
    }

    @Test
    void anOrdinaryCallCannotAdministerOrCarryABatch() {
        call(new Open(1));
        var forged = List.of(queue(decide()), queue(new ShardRequest.Inspect("ann", 0)));
        settle();
        assertThat(forged)
                .allMatch(call -> call.outcome().orElseThrow().problem().text().contains("cannot be sent in this way"));
    }

    private static List<ShardRequest> requests() {
        return List.of(
                new ShardRequest.Call("ann", bytes(new Pay("bob", 1)), 7, "key", 0),
                new ShardRequest.Ask("ann", bytes(new Bookings()), 7, 0),
                new ShardRequest.Find("ann", 7, 0),
                new ShardRequest.ListStates("", 5, 7, 0),
                new ShardRequest.Inspect("ann", 7),
                new ShardRequest.ListParked(new ParkedJobId("a", 1), 5, 7),
                new ShardRequest.Unpark(new ParkedJobId("ann", 9), true),
                new Letter("ann", bytes(new Book(1)), "bob", "shops", "shops", bytes(new Book(1)), null));
    }

    /** Sends a request in the way that its kind takes. */
    private ShardResponse serve(ShardRequest request) {
        if (request instanceof ShardRequest.Ask
                || request instanceof ShardRequest.Find
                || request instanceof ShardRequest.ListStates) {
            return shard.query(request);
        }
        var call = new TestShardBatchContext.LocalCall(request, DecidingStateMachine.Mode.ADMINISTRATION);
        if (request instanceof Letter) {
            shard.apply(request, log);
        } else {
            calls.add(call);
        }
        settle();
        return call.outcome().orElse(ShardResponse.EMPTY);
    }

    /** The batches have a mark, and every kind of row. Released bytes must stay readable: add a file instead of changing this one. */
    @Test
    void theFormatsAreThoseOfTheFixture() throws IOException {
        storesUntagged = true;
        List<String> fixture = Files.readAllLines(Path.of("src/test/resources/formats-1.txt"));
        receive(bytes(new Book(1)));
        receive(bytes(new Open(9)));
        settle();
        call(rule(account -> account.schedule("fee", now.plusSeconds(9), new Book(-1))));
        receive(new byte[] {9});
        receive(bytes(new Book(2)));
        settle();
        List<String> lines = new ArrayList<>();
        HexFormat hex = HexFormat.of();
        for (ShardRequest request : Stream.concat(
                        requests().stream(), Stream.of(new ShardRequest.Call("eve", bytes(new Book(1)), 7, "key", 0)))
                .toList()) {
            lines.add("request " + hex.formatHex(ShardRequest.CODEC.encode(request)));
            ShardResponse answer = serve(withSchema(request));
            // The report of a command that cannot be decoded has a line number.
            if (!(request instanceof ShardRequest.Inspect || request instanceof ShardRequest.ListParked)) {
                // Only a caller below level 9 was sent the schema of a result.
                byte[] shape = ShardResponse.CODEC
                        .decode(hex.parseHex(fixture.get(lines.size()).substring("answer ".length())))
                        .shape();
                lines.add("answer "
                        + hex.formatHex(ShardResponse.CODEC.encode(
                                new ShardResponse(answer.value(), answer.problem(), shape))));
            }
        }
        serve(new ShardRequest.Unpark(
                RowKeys.workIdOf(shard.rows().stream()
                        .map(Batch.Write::key)
                        .filter(key -> key[0] == RowKeys.PARKED)
                        .findFirst()
                        .orElseThrow()),
                true));
        // The report's schema may gain fields, so keep the one in the fixture.
        byte[] shape = ShardResponse.CODEC
                .decode(hex.parseHex(fixture.get(lines.size()).substring("report ".length())))
                .shape();
        byte[] report = serve(new ShardRequest.Inspect("ann", 7)).value();
        lines.add("report " + hex.formatHex(ShardResponse.CODEC.encode(new ShardResponse(report, null, shape))));
        batches.forEach(batch -> lines.add("batch " + hex.formatHex(ShardRequest.CODEC.encode(batch))));
        lines.add("head "
                + hex.formatHex(shard.rows().stream()
                        .filter(row -> row.key()[0] == 'H')
                        .findFirst()
                        .orElseThrow()
                        .value()));

        assertThat(lines).isEqualTo(fixture);
    }

    private static ShardRequest taggedCall() {
        Pay pay = new Pay("bob", 1);
        return new ShardRequest.Call(
                "ann", EntitySchema.of(TYPE).version().classOf(pay).schema().inline(bytes(pay)), 7, "key", 1);
    }

    @Test
    void noMutatedRequestStopsTheShard() {
        call(new Open(1000));
        settle();
        Mutations mutations = new Mutations("requests", 1);
        for (ShardRequest request : Stream.of(
                        requests().stream().map(ShardTest::withSchema).toList(),
                        batches,
                        List.of(
                                new ShardRequest.Pause("Book"),
                                new ShardRequest.Resume("Book"),
                                new ShardRequest.Migrate(),
                                taggedCall()))
                .<ShardRequest>flatMap(List::stream)
                .toList()) {
            mutations.read(ShardRequest.CODEC.encode(request), 300, 16 << 20, bytes -> {
                ShardRequest decoded;
                try {
                    decoded = ShardRequest.CODEC.decode(bytes);
                } catch (IllegalArgumentException refused) {
                    return false;
                }
                return ShardResponse.CODEC.encode(serve(decoded)).length > 0;
            });
        }
        mutations.read(ShardResponse.CODEC.encode(serve(new ShardRequest.Inspect("ann", 7))), 500, 4 << 20, bytes -> {
            try {
                ShardResponse answer = ShardResponse.CODEC.decode(bytes);
                return EntityValueCodec.REPORTS.read(answer.orThrow(), answer) != null;
            } catch (IllegalArgumentException | RaftException refused) {
                return false;
            }
        });
    }
}
