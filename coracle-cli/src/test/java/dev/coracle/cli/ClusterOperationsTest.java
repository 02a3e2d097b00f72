package dev.coracle.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each command about a running cluster, on three members in this process. */
@Timeout(90)
@Tag("slow")
class ClusterOperationsTest {
    /** Remembers nothing. */
    private static final class Sink implements StateMachine<String, Void> {
        @Override
        public Void apply(String command) {
            return null;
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

    private final List<Raft<String, Void, Sink>> members = new ArrayList<>();
    private String output = "";

    @BeforeEach
    void start() throws Exception {
        for (int i = 0; i < 3; i++) {
            var builder = Raft.builder(new Sink(), Codec.utf8(), Codec.nothing())
                    .raftAddress("127.0.0.1:0")
                    .inMemory()
                    .tickInterval(Duration.ofMillis(250))
                    .requestTimeout(Duration.ofSeconds(20));
            members.add((i == 0 ? builder : builder.join(members.get(0).raftAddress())).start());
        }
    }

    @AfterEach
    void stop() {
        members.forEach(Raft::close);
    }

    private int run(String... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        List<String> all = new ArrayList<>(List.of("cluster"));
        all.addAll(List.of(arguments));
        all.add("--at=" + members.get(1).raftAddress());
        int status = Main.run(out, out, all.toArray(String[]::new));
        output = text.toString();
        return status;
    }

    private String line(int member, String role) {
        return (member + 1) + "  " + members.get(member).raftAddress() + "  " + role;
    }

    @Test
    void membersAreListedAndChanged() {
        assertThat(run("status")).as(() -> output).isZero();
        assertThat(output).startsWith("NODE").contains("leader for ");
        assertThat(run("transfer", "2")).as(() -> output).isZero();
        assertThat(output).contains(line(0, "voter"), line(1, "leader"));
        assertThat(run("demote", "3")).as(() -> output).isZero();
        assertThat(output).contains(line(2, "learner"));
        assertThat(run("promote", "3")).as(() -> output).isZero();
        assertThat(output).contains(line(2, "voter"));
        assertThat(run("snapshot", "3")).as(() -> output).isZero();
        assertThat(output).startsWith("member 3 has a snapshot at ");
        assertThat(run("verify", "--timeout=2m")).as(() -> output).isZero();
        assertThat(output).contains("member 3  e3b0c442", "all members agree at index ", "repeat under load");
        assertThat(run("verify", "--timeout=0")).isEqualTo(2);
        assertThat(run("add")).isZero();
        assertThat(output).contains(".join(\"" + members.get(0).raftAddress() + "\", ");
        assertThat(run("remove", "3")).as(() -> output).isZero();
        assertThat(output).doesNotContain(line(2, ""));
        assertThat(members.get(2).stopped().join().kind().name()).isEqualTo("REMOVED");
        assertThat(run("members", "--json")).isZero();
        assertThat(output).startsWith("[{\"id\":\"1\",\"address\":\"127.0.0.1:");
        assertThat(run("remove", "3")).isOne();
        assertThat(output).startsWith("coracle: member 3 is not in the cluster; members are [1, 2]");
    }

    @Test
    void theMostTellingFailureOfAllAddressesIsReported() {
        // The last address is down.
        members.get(1).close();
        assertThat(run("status", "--cluster-name=blue", "--at=" + members.get(0).raftAddress()))
                .isOne();
        assertThat(output).contains("blue");
    }

    @Test
    void explainsFailuresAndInvalidOptions() {
        assertThat(run("replace", "1")).isOne();
        assertThat(output).contains("answers: add the new member first, then remove this one");
        members.get(0).close();
        assertThat(run("status")).isOne();
        assertThat(output).contains("does not answer", "the cluster cannot tolerate another failure");
        assertThat(run("status", "--json")).isOne();
        assertThat(output).startsWith("{\"members\":[{\"id\":\"1\"").contains("\"silence\":", "\"problems\":[");
        assertThat(run("replace", "1")).as(() -> output).isZero();
        assertThat(output)
                .contains(").replaces(1)", "--replaces 1")
                .doesNotContain(members.get(0).raftAddress());
        assertThat(run("watch", "--times=1", "--every=500ms")).isZero();
        assertThat(output).contains("NODE");
        assertThat(run("status", "--at=nonsense")).isEqualTo(2);
        assertThat(output).startsWith("--at: nonsense must be host:port");
    }
}
