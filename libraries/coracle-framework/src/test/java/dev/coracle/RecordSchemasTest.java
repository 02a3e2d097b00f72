package dev.coracle;

import static dev.coracle.RecordVersions.PAYMENT;
import static dev.coracle.RecordVersions.idIn;
import static dev.coracle.RecordVersions.refusedFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RecordVersions.Counts;
import dev.coracle.RecordVersions.Extended;
import dev.coracle.RecordVersions.First;
import dev.coracle.RecordVersions.Journal;
import dev.coracle.RecordVersions.Relabeled;
import dev.coracle.RecordVersions.Renamed;
import dev.coracle.RecordVersions.Reordered;
import dev.coracle.RecordVersions.Speed;
import dev.coracle.RecordVersions.Stock;
import dev.coracle.RecordVersions.Swapped;
import dev.coracle.effects.Once;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members, clients and backups with different versions of the same records. */
@Tag("slow")
class RecordSchemasTest {
    private static final String MOVED = "Transfer.to moved from position 2 to 1";
    private static final String RENAMED = "Transfer.payer is in the place of from";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final List<String> addresses = Ports.addresses(3);
    private final List<AutoCloseable> open = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (int i = open.size() - 1; i >= 0; i--) {
            open.get(i).close();
        }
    }

    private <C, R, S extends StateMachine<C, R>> RaftBuilder<C, R, S> at(int n, RaftBuilder<C, R, S> builder) {
        return builder.raftAddress(addresses.get(n))
                .dataDirectory(directory.resolve("member" + n))
                .segmentBytes(64 << 10)
                .requestTimeout(TIMEOUT);
    }

    private <C> RaftBuilder<C, String, Journal<C>> member(int n, Class<C> type) {
        return at(n, Raft.builder(new Journal<C>(), Codec.records(type), Codec.utf8()));
    }

    private <S extends StateMachine<Long, Long>> RaftBuilder<Long, Long, S> member(int n, S machine) {
        return at(n, Raft.builder(machine, Codec.int64(), Codec.int64()));
    }

    private <C, R, S extends StateMachine<C, R>> Raft<C, R, S> start(RaftBuilder<C, R, S> builder) throws Exception {
        Raft<C, R, S> raft = builder.start();
        open.add(raft);
        return raft;
    }

    private <C> RaftClient.Builder<C, String> client(Class<C> type) {
        return RaftClient.builder(Codec.records(type), Codec.utf8())
                .addresses(addresses.get(0))
                .requestTimeout(TIMEOUT);
    }

    private static <C, R> R propose(RaftClient.Builder<C, R> builder, C command) {
        try (RaftClient<C, R> client = builder.open()) {
            return client.propose(command).join();
        }
    }

    private static <C> List<String> lines(Raft<C, String, Journal<C>> member) {
        return member.read(journal -> List.copyOf(journal.lines)).join();
    }

    @Test
    void aRenameNeedsOneIdForBothDirections() throws Exception {
        start(member(0, First.class)).close();
        String id = refusedFor(RENAMED, () -> start(member(0, Renamed.class)));
        start(member(0, Renamed.class).acceptCodecShape(id)).close();
        start(member(0, First.class).acceptCodecShape(id)).close();
        start(member(0, Renamed.class)).close();

        // The setting accepts no other change.
        refusedFor("Transfer.to moved", () -> start(member(0, Swapped.class).acceptCodecShape(id)));
    }

    @Test
    void anInspectorWithOtherFieldsDoesNotDecodeTheLog() throws Exception {
        try (var raft = start(member(0, First.class))) {
            raft.propose(PAYMENT).join();
        }
        assertThat(inspect(First.class)).contains(PAYMENT.toString());
        assertThat(inspect(Swapped.class)).contains(MOVED).doesNotContain("to=ann");
    }

    /** Returns the entries and the notes that an inspector prints. */
    private String inspect(Class<?> type) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        new Inspector<>(Codec.records(type), Object::toString)
                .logs(directory.resolve("member0"), Inspector.Format.TABLE, 1, Long.MAX_VALUE, out, out::println);
        return text.toString();
    }

    @Test
    void aClientWithOtherFieldsIsRefusedBeforeTheLog() throws Exception {
        var member = start(member(0, First.class));
        try (var client = client(Swapped.class).open()) {
            Swapped command = new Swapped.Transfer("bob", "ann", Speed.NORMAL);
            for (var result :
                    List.of(client.propose(command), client.propose(command, Once.key("k")), client.query(command))) {
                assertThatThrownBy(result::join)
                        .hasMessageContaining(MOVED)
                        .cause()
                        .isInstanceOfSatisfying(
                                RaftException.class,
                                e -> assertThat(e.certainty()).isEqualTo(RaftException.Certainty.NOT_DONE));
            }
        }
        assertThat(lines(member)).isEmpty();

        Renamed renamed = new Renamed.Transfer("ann", "bob", Speed.NORMAL);
        String id = refusedFor(RENAMED, () -> propose(client(Renamed.class), renamed));
        assertThat(propose(client(Renamed.class).acceptCodecShape(id), renamed)).contains("from=ann");
    }

    @Test
    void anOldClientKeepsWorkingAfterAnAcceptedRenameButNotAfterASwap() throws Exception {
        var first = start(member(0, First.class));
        try (var client = client(First.class).open()) {
            client.propose(PAYMENT).join();
            first.close();
            String rename = refusedFor(RENAMED, () -> start(member(0, Renamed.class)));
            start(member(0, Renamed.class).acceptCodecShape(rename)).close();
            var renamed = start(member(0, Renamed.class));
            assertThat(client.propose(PAYMENT, Once.key("k")).join()).contains("payer=ann");

            renamed.close();
            String swap = refusedFor("moved", () -> start(member(0, Swapped.class)));
            CompletableFuture<String> duringRestart = client.propose(PAYMENT, Once.key("l"));
            start(member(0, Swapped.class).acceptCodecShape(swap));
            refusedFor("moved", duringRestart::join);
        }
    }

    @Test
    void aClientsResultsAreComparedWithoutTheNullableWrapper() throws Exception {
        var machine = new ValueStateMachine<Long, Counts, Long>(
                0L, Codec.int64(), (same, n) -> new ValueStateMachine.Next<>(same, new Counts(n, 1)));
        start(at(0, Raft.builder(machine, Codec.int64(), Codec.nullable(Codec.records(Counts.class)))));
        assertThat(propose(
                        RaftClient.builder(Codec.int64(), Codec.records(Counts.class))
                                .addresses(addresses.get(0)),
                        7L))
                .isEqualTo(new Counts(7, 1));
        refusedFor(
                "moved",
                () -> propose(
                        RaftClient.builder(Codec.int64(), Codec.records(Reordered.Counts.class))
                                .addresses(addresses.get(0)),
                        7L));
    }

    @Test
    void aStaleQueryThatOneMemberDeclinesIsComparedWithTheNext() throws Exception {
        start(at(0, answering(Counts.class, new Counts(100, 3))));
        start(at(1, answering(Counts.class, new Counts(100, 3)))
                        .join(addresses.get(0))
                        .learner(true))
                .close();
        Reordered.Counts swapped = new Reordered.Counts(3, 100);
        String id = refusedFor("moved", () -> start(at(1, answering(Reordered.Counts.class, swapped))));
        var upgraded = start(at(1, answering(Reordered.Counts.class, swapped)).acceptCodecShape(id));
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        open.add(() -> released.complete(true));
        var unused = upgraded.read(machine -> blocked.complete(true) && released.join());
        blocked.join();

        // Each client begins with a random member.
        for (int i = 0; i < 8; i++) {
            try (var client = RaftClient.builder(Codec.int64(), Codec.records(Reordered.Counts.class))
                    .addresses(addresses.get(0))
                    .requestTimeout(TIMEOUT)
                    .open()) {
                refusedFor("moved", client.withConsistency(Consistency.STALE).query(0L)::join);
            }
        }
    }

    /** Returns a member that responds to every command and query with {@code result}. */
    private static <R> RaftBuilder<Long, R, ?> answering(Class<R> type, R result) {
        class Constant extends ValueStateMachine<Long, R, Long> implements QueryableStateMachine<Long, R> {
            Constant() {
                super(0L, Codec.int64(), (same, n) -> new Next<>(same, result));
            }

            @Override
            public R query(Long question) {
                return result;
            }
        }
        return Raft.builder(new Constant(), Codec.int64(), Codec.records(type));
    }

    @Test
    void aRefusedJoinerIsNotAddedAndStartsOnceItIsCorrected() throws Exception {
        var leader = start(member(0, First.class));
        leader.propose(PAYMENT).join();
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> start(member(1, Swapped.class).join(addresses.get(0))))
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining(MOVED);
        }
        assertThat(leader.members()).hasSize(1);
        assertThat(lines(start(member(1, First.class).join(addresses.get(0))))).containsExactly(PAYMENT.toString());
    }

    @Test
    void anInitialMemberIsRefusedBeforeItAppliesOrForwardsACommand() throws Exception {
        List<Member> founders = List.of(1, 2, 3).stream()
                .map(id -> new Member(id, addresses.get(id - 1), id == 1 ? Member.Role.LEADER : Member.Role.VOTER))
                .toList();
        var first = start(member(0, First.class).id(1).members(founders));
        start(member(1, First.class).id(2).members(founders));

        Journal<Swapped> journal = new Journal<>();
        try {
            var late = start(at(2, Raft.builder(journal, Codec.records(Swapped.class), Codec.utf8()))
                    .id(3)
                    .members(founders)
                    .electionTicks(600));
            var forwarded = late.propose(new Swapped.Transfer("bob", "ann", Speed.NORMAL));
            assertThat(late.stopped().join().text()).contains(MOVED);
            assertThatThrownBy(forwarded::join).hasCauseInstanceOf(RaftException.class);
        } catch (StartException early) {
            assertThat(early).hasMessageContaining(MOVED);
        }
        first.propose(PAYMENT).join();
        assertThat(journal.lines).isEmpty();
        assertThat(lines(start(member(2, First.class).id(3).members(founders)))).containsExactly(PAYMENT.toString());
    }

    @Test
    void aMemberWithDataFollowsItsLeaderIfItAcceptsTheChange() throws Exception {
        var leader = start(member(0, First.class));
        start(member(1, First.class).join(addresses.get(0)).learner(true)).close();
        String id = refusedFor(MOVED, () -> start(member(1, Swapped.class)));
        var follower = start(member(1, Swapped.class).acceptCodecShape(id));
        lines(follower);

        leader.propose(PAYMENT).join();

        assertThat(lines(follower)).hasSize(1);
    }

    record Pay(long cents) {}

    interface Tipped {
        record Pay(long cents, long tip) {}
    }

    interface Discounted {
        record Pay(long cents, long discount) {}
    }

    @Test
    void onlyCommandsThatSetAFieldWithTwoMeaningsWait() throws Exception {
        var leader = start(member(0, Tipped.Pay.class));
        start(member(1, Pay.class).join(addresses.get(0)).learner(true)).close();
        var follower = start(member(1, Discounted.Pay.class));
        follower.propose(new Discounted.Pay(1, 0)).join();

        assertRetry(leader.propose(new Tipped.Pay(1000, 200)));
        assertRetry(follower.propose(new Discounted.Pay(1000, 200)));
        leader.propose(new Tipped.Pay(2, 0)).join();

        assertThat(lines(follower)).containsExactly("Pay[cents=1, discount=0]", "Pay[cents=2, discount=0]");
    }

    @Test
    void aMemberDeclinesALoggedCommandWithAnotherFieldUntilItIsCorrected() throws Exception {
        var leader = start(member(0, Tipped.Pay.class));
        start(member(1, Pay.class).join(addresses.get(0)).learner(true)).close();
        // The restarted leader does not know that the other member lacks the field.
        leader.close();
        leader = start(member(0, Tipped.Pay.class));
        leader.propose(new Tipped.Pay(1000, 200)).join();

        Journal<Discounted.Pay> journal = new Journal<>();
        var follower = start(at(1, Raft.builder(journal, Codec.records(Discounted.Pay.class), Codec.utf8())));
        String id = idIn(awaitDecline(follower, "Pay.discount is in the place of tip"));
        assertThat(journal.lines).isEmpty();
        follower.close();

        assertThat(lines(start(member(1, Discounted.Pay.class).acceptCodecShape(id))))
                .containsExactly("Pay[cents=1000, discount=200]");
    }

    @Test
    void aMemberThatHasStoppedAtAnUnknownFieldRefusesAnotherFieldInItsPlace() throws Exception {
        var leader = start(member(0, Tipped.Pay.class));
        start(member(1, Pay.class).join(addresses.get(0)).learner(true)).close();
        leader.close();
        start(member(0, Tipped.Pay.class)).propose(new Tipped.Pay(1000, 200)).join();
        try (var old = start(member(1, Pay.class))) {
            old.stopped().join();
        } catch (StartException early) {
            assertThat(early).hasMessageContaining("decode");
        }

        refusedFor("Pay.discount is in the place of", () -> start(member(1, Discounted.Pay.class)));
        assertThat(lines(start(member(1, Tipped.Pay.class)))).containsExactly("Pay[cents=1000, tip=200]");
    }

    private static String awaitDecline(Raft<?, ?, ?> member, String change) {
        Await.until(() -> member.status().warnings().toString().contains(change));
        assertThat(member.stopped()).isNotDone();
        assertThat(member.status().isReady()).isFalse();
        return member.status().warnings().toString();
    }

    @Test
    void aVoterThatDeclinesASnapshotStillElectsALeader() throws Exception {
        var leader =
                start(member(0, new Stock<>(Counts.class, new Counts(100, 3))).catchUpEntries(1));
        var second =
                start(member(1, new Stock<>(Counts.class, new Counts(0, 0))).join(addresses.get(0)));
        var third = start(member(2, new Stock<>(Counts.class, new Counts(0, 0))).join(addresses.get(0)));
        Await.until(() -> leader.members().stream().noneMatch(member -> member.role() == Member.Role.LEARNER));
        third.close();
        for (long i = 0; i < 5; i++) {
            leader.propose(i).join();
        }
        leader.snapshot().join();

        // The member accepts the change for its own snapshot, and forgets that at its next start.
        Reordered.Counts none = new Reordered.Counts(0, 0);
        leader.close();
        second.close();
        String id = refusedFor("moved", () -> start(member(2, new Stock<>(Reordered.Counts.class, none))));
        start(member(2, new Stock<>(Reordered.Counts.class, none)).acceptCodecShape(id))
                .close();
        var swapped = start(member(2, new Stock<>(Reordered.Counts.class, none)));
        var restarted =
                start(member(0, new Stock<>(Counts.class, new Counts(0, 0))).catchUpEntries(1));

        awaitDecline(swapped, "the leader's snapshot would be misread");
        assertThat(restarted.members()).anyMatch(member -> member.role() == Member.Role.LEADER);
    }

    @Test
    void aFollowerThatWouldMisreadResultsForwardsNothing() throws Exception {
        start(at(0, answering(Tipped.Pay.class, new Tipped.Pay(1000, 200))));
        start(at(1, answering(Pay.class, new Pay(1))).join(addresses.get(0)).learner(true))
                .close();
        var follower = start(at(1, answering(Discounted.Pay.class, new Discounted.Pay(1, 0))));
        follower.read(machine -> true).join();

        refusedFor("Pay.discount is in the place of tip", follower.propose(1L)::join);
        refusedFor("Pay.discount is in the place of tip", follower.query(1L, TIMEOUT)::join);
    }

    interface Orders {
        record Key(long id, String region) {}

        record Created(long id, long cents) {}
    }

    interface Users {
        record Key(String region, long id) {}

        record Created(long id, String name) {}
    }

    interface Visits {
        record Created(long id, long seconds) {}
    }

    private static final byte[] ORDER = Codec.records(Orders.Created.class).encode(new Orders.Created(1, 500));
    private static final byte[] USER = Codec.records(Users.Created.class).encode(new Users.Created(2, "ann"));

    /** Returns a state machine that passes each command to the given function. */
    private static ValueStateMachine<Long, Long, Long> calling(UnaryOperator<Long> function) {
        return new ValueStateMachine<>(
                0L, Codec.int64(), (same, n) -> new ValueStateMachine.Next<>(same, function.apply(n)));
    }

    @Test
    void anUnchangedProgramMayDecodeNamesakesThatOthersHaveEncoded() throws Exception {
        UnaryOperator<Long> decode = n -> n == 1
                ? Codec.records(Orders.Created.class).decode(ORDER).id()
                : Codec.records(Users.Created.class).decode(USER).id();
        for (int run = 0; run < 2; run++) {
            try (var raft = start(member(0, calling(decode)))) {
                raft.propose(1L).join();
                if (run == 1) {
                    raft.snapshot().join();
                }
            }
        }

        assertThat(start(member(0, calling(decode))).propose(2L).join()).isEqualTo(2);
    }

    /** Encodes an order for an empty command. Any other command is a value that its caller has encoded. */
    private static final class Inbox implements QueryableStateMachine<byte[], Long> {
        private final ToLongFunction<byte[]> reader;
        private byte[] value = {};

        Inbox(ToLongFunction<byte[]> reader) {
            this.reader = reader;
        }

        @Override
        public Long apply(byte[] command) {
            if (command.length == 0) {
                return (long) Codec.records(Orders.Created.class).encode(new Orders.Created(1, 500)).length;
            }
            value = command;
            return query(command);
        }

        @Override
        public Long query(byte[] bytes) {
            return reader.applyAsLong(bytes);
        }

        @Override
        public PinnedState snapshot() {
            byte[] bytes = Codec.list(Codec.bytes()).encode(List.of(value));
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            value = Codec.list(Codec.bytes()).decode(in.readAllBytes()).get(0);
            var unused = value.length == 0 ? 0 : reader.applyAsLong(value);
        }
    }

    private Raft<byte[], Long, Inbox> startInbox(ToLongFunction<byte[]> reader) throws Exception {
        return start(at(0, Raft.builder(new Inbox(reader), Codec.bytes(), Codec.int64())));
    }

    @ParameterizedTest
    @ValueSource(strings = {"command", "query"})
    void anUnchangedProgramMayDecodeANamesakeThatACallerHasSent(String request) throws Exception {
        Codec<Visits.Created> visits = Codec.records(Visits.Created.class);
        ToLongFunction<byte[]> reader = bytes -> visits.decode(bytes).seconds();
        try (var raft = startInbox(reader)) {
            raft.propose(new byte[0]).join();
            raft.snapshot().join();
        }

        var raft = startInbox(reader);
        byte[] visit = visits.encode(new Visits.Created(3, 60));
        assertThat((request.equals("query") ? raft.query(visit, TIMEOUT) : raft.propose(visit)).join())
                .isEqualTo(60);
    }

    @ParameterizedTest
    @ValueSource(strings = {"read", "restore"})
    void anUnchangedProgramMayDecodeBytesThatANamesakeCannotHaveEncoded(String place) throws Exception {
        ToLongFunction<byte[]> reader =
                bytes -> Codec.records(Users.Created.class).decode(bytes).id();
        try (var raft = startInbox(bytes -> 0)) {
            raft.propose(new byte[0]).join();
            if (place.equals("restore")) {
                raft.propose(USER).join();
            }
            raft.snapshot().join();
        }

        assertThat(startInbox(reader).read(inbox -> inbox.query(USER)).join()).isEqualTo(2);
    }

    @Test
    void anUnchangedFollowerTakesASnapshotAfterAReadHasUsedANamesake() throws Exception {
        UnaryOperator<Long> encode =
                n -> (long) Codec.records(Orders.Key.class).encode(new Orders.Key(n, "north")).length;
        var leader = start(member(0, calling(encode)).catchUpEntries(1));
        start(member(1, calling(encode)).join(addresses.get(0)).learner(true)).close();
        for (long i = 0; i < 5; i++) {
            leader.propose(i).join();
        }
        leader.snapshot().join();
        leader.close();

        var follower = start(member(1, calling(encode)));
        follower.read(Consistency.STALE, any -> Codec.records(Users.Key.class).encode(new Users.Key("south", 2)))
                .join();
        start(member(0, calling(encode)).catchUpEntries(1));

        var read = follower.read(any -> true);
        Await.until(
                () -> read.isDone() || follower.status().warnings().toString().contains("declines"));
        assertThat(read).isCompletedWithValue(true);
    }

    @Test
    void anUnchangedProgramMayKeepSimilarRecordsEncoded() throws Exception {
        class Keys implements StateMachine<Long, Long> {
            private byte[] user = {};

            @Override
            public Long apply(Long id) {
                user = id == 0 ? user : Codec.records(Users.Key.class).encode(new Users.Key("north", id));
                return id;
            }

            @Override
            public PinnedState snapshot() {
                byte[] bytes =
                        user.length > 0 ? user : Codec.records(Orders.Key.class).encode(new Orders.Key(0, ""));
                boolean isUser = user.length > 0;
                return out -> out.write(Codec.list(Codec.bytes()).encode(List.of(new byte[isUser ? 1 : 0], bytes)));
            }

            @Override
            public void restore(InputStream in) throws IOException {
                List<byte[]> parts = Codec.list(Codec.bytes()).decode(in.readAllBytes());
                user = parts.get(0).length == 0 ? new byte[0] : parts.get(1);
                var unused = user.length == 0 ? 0 : id();
            }

            long id() {
                return Codec.records(Users.Key.class).decode(user).id();
            }
        }
        try (var raft = start(member(0, new Keys()))) {
            raft.propose(7L).join();
            raft.snapshot().join();
        }

        assertThat(start(member(0, new Keys())).read(Keys::id).join()).isEqualTo(7);
    }

    @Test
    void aMismatchStopsTheMemberEvenIfApplyCatchesIt() throws Exception {
        class Row extends ValueStateMachine<Long, Long, byte[]> {
            Row(UnaryOperator<byte[]> change) {
                super(new byte[0], Codec.bytes(), (row, n) -> {
                    try {
                        return new Next<>(change.apply(row), n);
                    } catch (RuntimeException e) {
                        throw new CommandRefusedException("the row is unreadable");
                    }
                });
            }
        }
        try (var raft =
                start(member(0, new Row(row -> Codec.records(Counts.class).encode(new Counts(100, 3)))))) {
            raft.propose(1L).join();
            raft.snapshot().join();
        }
        Codec<Reordered.Counts> swapped = Codec.records(Reordered.Counts.class);
        var raft = start(member(0, new Row(row -> swapped.encode(swapped.decode(row)))));

        assertThatThrownBy(raft.propose(2L)::join).hasMessageNotContaining("unreadable");
        assertThat(raft.stopped().join().text()).contains("Counts.free moved").doesNotContain("skipEntry");
    }

    @Test
    void aSnapshotIsCheckedWithoutAStateCodec() throws Exception {
        try (var raft = start(member(0, new Stock<>(Counts.class, new Counts(100, 3))))) {
            raft.propose(1L).join();
            raft.snapshot().join();
        }
        for (int attempt = 0; attempt < 2; attempt++) {
            refusedFor(
                    "Counts.free moved",
                    () -> start(member(0, new Stock<>(Reordered.Counts.class, new Reordered.Counts(0, 0)))));
        }
        Stock<Relabeled.Counts> renamed = new Stock<>(Relabeled.Counts.class, new Relabeled.Counts(0, 0));
        String id = refusedFor(
                "is in the place of free", () -> start(member(0, new Stock<>(Relabeled.Counts.class, renamed.state))));
        start(member(0, renamed).acceptCodecShape(id));
        assertThat(renamed.state).isEqualTo(new Relabeled.Counts(100, 3));
    }

    @Test
    void aJoinerChecksTheLeadersSnapshot() throws Exception {
        var leader =
                start(member(0, new Stock<>(Counts.class, new Counts(100, 3))).catchUpEntries(1));
        for (long i = 0; i < 5; i++) {
            leader.propose(i).join();
        }
        leader.snapshot().join();
        refusedFor(
                "Counts.free moved",
                () -> start(member(1, new Stock<>(Reordered.Counts.class, new Reordered.Counts(0, 0)))
                        .join(addresses.get(0))));
    }

    @Test
    void aJoinerChecksTheClassesThatItHasUsedInOpen() throws Exception {
        class Seeded<T> extends Stock<Pay> implements DiskStateMachine<Long, Long> {
            private final Runnable seed;

            Seeded(Class<T> type, T row) {
                super(Pay.class, new Pay(0));
                seed = () -> Codec.records(type).encode(row);
            }

            @Override
            public void open(Path files) {
                seed.run();
            }

            @Override
            public void checkpoint(Path files) throws IOException {
                Files.writeString(Files.createDirectories(files).resolve("rows"), "rows");
            }

            @Override
            public void close() {}
        }
        start(member(0, new Seeded<>(Counts.class, new Counts(100, 3))))
                .propose(1L)
                .join();

        var swapped = new Seeded<>(Reordered.Counts.class, new Reordered.Counts(3, 100));
        refusedFor("Counts.free moved", () -> start(member(1, swapped).join(addresses.get(0))));
    }

    @Test
    void aRestoreMayDecodeRecordsThatTheSnapshotCodeDidNotEncode() throws Exception {
        record Blob(byte[] bytes) {}
        record Order(long free, String item, String customer) {}
        Codec<Counts> nested = Codec.records(Counts.class);
        for (int run = 0; run < 3; run++) {
            Stock<Blob> machine = new Stock<>(Blob.class, new Blob(nested.encode(new Counts(1, 2)))) {
                @Override
                public PinnedState snapshot() {
                    // Like the elements of a collection that has since been emptied, this class is not restored.
                    var unused = Codec.records(Order.class).encode(new Order(1, "rope", "ann"));
                    return super.snapshot();
                }

                @Override
                public void restore(InputStream in) throws IOException {
                    super.restore(in);
                    assertThat(nested.decode(state.bytes())).isEqualTo(new Counts(1, 2));
                }
            };
            try (var raft = start(member(0, machine))) {
                raft.propose(1L).join();
                raft.snapshot().join();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"member", "client", "stopped"})
    void aRestoredDirectoryHasTheSchemaOfItsBackup(String source) throws Exception {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (var raft = start(member(0, First.class));
                ClusterClient client = ClusterClient.open(addresses.subList(0, 1))) {
            raft.propose(PAYMENT).join();
            if (source.equals("member")) {
                raft.backup(backup);
            } else if (source.equals("client")) {
                client.backup(backup);
            }
        }
        if (source.equals("stopped")) {
            try (StoppedMember stopped = StoppedMember.open(directory.resolve("member0"))) {
                stopped.backup(backup);
            }
        }
        StoppedMember.restore(new ByteArrayInputStream(backup.toByteArray()), directory.resolve("member1"));

        refusedFor(MOVED, () -> start(member(1, Swapped.class)));
        String id = refusedFor(RENAMED, () -> start(member(1, Renamed.class)));
        assertThat(lines(start(member(1, Renamed.class).acceptCodecShape(id))))
                .singleElement()
                .asString()
                .contains("=ann, to=bob");
    }

    @Test
    void newCommandsWaitForTheLastOldMember() throws Exception {
        var leader = start(member(0, Extended.class));
        var old = start(member(1, First.class).join(addresses.get(0)).learner(true));
        Extended known = new Extended.Transfer("ann", "bob", Extended.Speed.NORMAL, 0);
        List<Extended> unknown = List.of(
                new Extended.Cancel(),
                new Extended.Transfer("ann", "bob", Extended.Speed.INSTANT, 0),
                new Extended.Transfer("ann", "bob", Extended.Speed.NORMAL, 5));
        leader.propose(known).join();
        assertThat(lines(old)).hasSize(1);

        var session = leader.openSession().join();
        try (var client = client(Extended.class).open()) {
            for (Extended command : unknown) {
                for (var result : List.of(
                        leader.propose(command),
                        client.propose(command),
                        client.propose(command, Once.key("k")),
                        session.propose(command))) {
                    assertRetry(result);
                }
            }
        }
        assertThat(lines(old)).hasSize(1);

        old.close();
        leader.propose(known).join();
        assertRetry(leader.propose(unknown.get(0)));

        var upgraded = start(member(1, Extended.class));
        unknown.forEach(command -> leader.propose(command).join());
        assertThat(lines(upgraded)).hasSize(5);
    }

    @Test
    void aRemovedMemberBlocksNothing() throws Exception {
        var leader = start(member(0, Extended.class));
        var old = start(member(1, First.class).join(addresses.get(0)).learner(true));
        lines(old);
        assertRetry(leader.propose(new Extended.Cancel()));
        leader.remove(old.id()).join();
        leader.propose(new Extended.Cancel()).join();
    }

    @Test
    void anOldLeaderRefusesANewCommandRetryably() throws Exception {
        start(member(0, First.class));
        try (var client = client(Extended.class).open()) {
            assertRetry(client.propose(new Extended.Cancel()));
            assertRetry(client.propose(new Extended.Transfer("ann", "bob", Extended.Speed.INSTANT, 0)));
            assertRetry(client.propose(new Extended.Transfer("ann", "bob", Extended.Speed.NORMAL, 5)));
            client.propose(new Extended.Transfer("ann", "bob", Extended.Speed.NORMAL, 0))
                    .join();
        }
    }

    static void assertRetry(CompletableFuture<?> result) {
        assertThatThrownBy(result::join)
                .hasMessageContaining("cannot decode the command")
                .cause()
                .isInstanceOfSatisfying(
                        RaftException.class, e -> assertThat(e.certainty()).isEqualTo(RaftException.Certainty.RETRY));
    }
}
