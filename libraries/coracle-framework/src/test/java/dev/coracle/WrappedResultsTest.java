package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class WrappedResultsTest {
    /** Returns each command, or null for "null". */
    private static final class Echo implements QueryableStateMachine<String, String> {
        @Override
        public String apply(String command) {
            return query(command);
        }

        @Override
        public String query(String question) {
            return question.equals("null") ? null : question;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    @Test
    void resultsAreUnwrappedExactlyOnce() throws Exception {
        Codec<String> nullable = Codec.nullable(Codec.utf8());
        Codec<String> unwrapsItself = Codec.of(
                nullable::encode,
                bytes -> bytes.length == 0 ? null : Codec.utf8().decode(Arrays.copyOfRange(bytes, 1, bytes.length)));
        try (Raft<String, String, Echo> member = start(nullable)) {
            for (Codec<String> results : List.of(Codec.utf8(), nullable, unwrapsItself)) {
                assertEchoes(member, results);
            }
        }
    }

    @Test
    void listsAreUnwrapped() throws Exception {
        Codec<List<String>> lists = Codec.list(Codec.utf8());
        Codec<String> asList = Codec.of(
                text -> lists.encode(List.of(text)),
                bytes -> lists.decode(bytes).get(0));
        try (Raft<String, String, Echo> member = start(Codec.nullable(asList));
                RaftClient<String, List<String>> client = RaftClient.builder(Codec.utf8(), lists)
                        .addresses(member.raftAddress())
                        .open()) {
            assertThat(client.propose("hello", Cluster.PATIENCE).join()).containsExactly("hello");
        }
    }

    @Test
    void aResultThatOnlyLooksWrappedIsUnchanged() throws Exception {
        try (Raft<String, String, Echo> member = start(Codec.utf8())) {
            assertEchoes(member, Codec.utf8());
        }
    }

    private static Raft<String, String, Echo> start(Codec<String> results) throws Exception {
        return Raft.builder(new Echo(), Codec.utf8(), results)
                .raftAddress("127.0.0.1:0")
                .inMemory()
                .start();
    }

    private static void assertEchoes(Raft<String, String, Echo> member, Codec<String> results) {
        try (RaftClient<String, String> client = RaftClient.builder(Codec.utf8(), results)
                .addresses(member.raftAddress())
                .requestTimeout(Cluster.PATIENCE)
                .open()) {
            for (String text : Arrays.asList("hello", "\1hello", "", null)) {
                String command = String.valueOf(text);
                assertThat(client.propose(command).join()).isEqualTo(text);
                assertThat(client.query(command).join()).isEqualTo(text);
                ClientSession<String, String> session = client.openSession().join();
                assertThat(session.propose(command).join()).isEqualTo(text);
                assertThat(client.session(session.id(), 1).propose(command).join())
                        .isEqualTo(text);
            }
        }
    }
}
