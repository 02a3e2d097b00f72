package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ClusterKind;
import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftException;
import dev.coracle.StateMachine;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.store.internal.member.StoreStateMachine;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.wire.Wire;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a member does with a field of a later version, from a client and in its log. */
@Tag("slow")
@Timeout(120)
class UnknownFieldsTest {
    private static final Duration PATIENT = Duration.ofSeconds(60);

    /** Adds 1 to the counter "n", with a field 3 in the operation. */
    private static final byte[] NEWER_ADD =
            HexFormat.of().parseHex("0801" + "2214" + "1212" + "c23e0f" + "0a09636f756e7465723a6e" + "1001" + "1801");

    private static final byte[] NEWER_STATUS = HexFormat.of().parseHex("0823" + "1001");

    @TempDir
    Path directory;

    /** Logs whatever it is given, as a leader of release 86047c16 does. */
    private static final class Lenient implements StateMachine<byte[], byte[]> {
        @Override
        public byte[] apply(byte[] command) {
            return command;
        }

        @Override
        public PinnedState snapshot() {
            throw new AssertionError("the log is too short for a snapshot");
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    private <B extends RaftBuilder<?, ?, ?>> B configure(B builder) {
        builder.raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .requestTimeout(PATIENT)
                .dataDirectory(directory);
        return builder;
    }

    /** Starts a store whose commands all need a level. */
    private Store start(int level) throws Exception {
        return Store.builder()
                .requestTimeout(PATIENT)
                .start(member -> FrameworkAccess.get().commandLevel(configure(member), command -> level));
    }

    private void logNewerAdd() throws Exception {
        try (var raft = configure(Raft.builder(new Lenient(), Codec.bytes(), Codec.bytes()))
                .kind(ClusterKind.STORE)
                .start()) {
            raft.propose(NEWER_ADD).join();
        }
    }

    @Test
    void theLeaderRefusesThemForGoodBeforeTheLog() throws Exception {
        try (Store store = start(Wire.STRICT_LEVEL);
                var client = RaftClient.builder(Codec.bytes(), Codec.bytes())
                        .kind(ClusterKind.STORE)
                        .requestTimeout(PATIENT)
                        .addresses(store.member().orElseThrow().raftAddress())
                        .open()) {
            assertThat(store.counter("n").add(1)).isEqualTo(1);
            var session = client.openSession().join();
            long lastIndex = store.member().orElseThrow().status().lastIndex();

            for (var command : List.of(client.propose(NEWER_ADD), session.propose(NEWER_ADD))) {
                assertRefused(command, "field 3 of AddRequest is not known");
            }
            assertRefused(client.query(NEWER_STATUS), "field 2 of Status is not known");
            assertThat(store.member().orElseThrow().status().lastIndex()).isEqualTo(lastIndex);
        }
    }

    private static void assertRefused(CompletableFuture<?> request, String text) {
        assertThatThrownBy(request::join)
                .cause()
                .hasMessageContainingAll(text, "upgrade all members")
                .isInstanceOfSatisfying(RaftException.class, e -> {
                    assertThat(e.kind()).isEqualTo(RaftException.Kind.REFUSED);
                    assertThat(e.certainty()).isEqualTo(RaftException.Certainty.NOT_DONE);
                });
    }

    @Test
    void inALogBelowLevel5TheyAreSkipped() {
        StoreStateMachine machine = new StoreStateMachine(() -> 0);
        machine.apply(new Request.Begin(1), EntryInfo.of(1, null));
        StoreStateMachine plain = new StoreStateMachine(() -> 0);
        plain.apply(new Request.Begin(1), EntryInfo.of(1, null));
        Request.Partial add = (Request.Partial) Wire.REQUESTS.decode(NEWER_ADD);
        assertThat(machine.apply(add, EntryInfo.of(2, null)))
                .usingRecursiveComparison()
                .isEqualTo(plain.apply(add.known(), EntryInfo.of(2, null)));
    }

    @Test
    void inTheLogTheyStopAMember() throws Exception {
        try (Store store = start(Wire.STRICT_LEVEL)) {
            assertThat(store.counter("n").add(1)).isEqualTo(1);
        }
        logNewerAdd();
        assertThatThrownBy(() -> {
                    try (Store store = start(0)) {
                        store.counter("n").get();
                    }
                })
                .hasStackTraceContaining("field 3 of AddRequest, which is not known to this version of the store");
    }
}
