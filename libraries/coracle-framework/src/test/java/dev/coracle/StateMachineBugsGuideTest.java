package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the guide out of an {@code apply} that throws. */
@Timeout(120)
@Tag("slow")
class StateMachineBugsGuideTest {
    private static final String PAGE = "docs/guide/state-machine-bugs.md";

    @TempDir
    Path directory;

    private final List<Raft<String, String, FaultyMachine>> started = new ArrayList<>();
    private List<Member> members = Cluster.listed(3);
    private SessionId session;

    @AfterEach
    void stopAll() {
        started.forEach(Raft::close);
        started.clear();
    }

    private Raft<String, String, FaultyMachine> start(Member member, boolean fixed, String... skips) throws Exception {
        FaultyMachine machine = new FaultyMachine();
        machine.fixed = fixed;
        var builder = machine.builder()
                .raftAddress(member.address())
                .dataDirectory(directory.resolve("" + member.id()))
                .members(members);
        List.of(skips).forEach(builder::skipEntry);
        machine.raft = builder.start();
        started.add(machine.raft);
        return machine.raft;
    }

    private Raft<String, String, FaultyMachine> startAll(boolean fixed, String... skips) throws Exception {
        stopAll();
        for (Member member : members) {
            start(member, fixed, skips);
        }
        return started.get(0);
    }

    /** Returns the value for {@code skipEntry} that the stop names. */
    private String sendBadCommand() throws Exception {
        ClientSession<String, String> client = startAll(false).openSession().join();
        session = client.id();
        client.propose("before").join();
        var unused = client.propose("divide");
        StopReason reason = (StopReason)
                CompletableFuture.anyOf(started.stream().map(Raft::stopped).toArray(CompletableFuture[]::new))
                        .get();

        Matcher entry = Pattern.compile("\\p{XDigit}+:(\\d+)").matcher(reason.text());
        assertThat(entry.find()).as(reason.text()).isTrue();
        String quoted = Files.readString(Path.of(System.getProperty("coracle.root"), PAGE))
                .split("```(text)?", -1)[1];
        assertThat(reason.text())
                .startsWith(quoted.strip()
                        .replace('\n', ' ')
                        .replace("4711", entry.group(1))
                        .replaceAll("1a2b3c:\\d+", entry.group()))
                .contains(PAGE);
        assertThat(reason.cause()).isInstanceOf(ArithmeticException.class);
        return entry.group();
    }

    private void assertAllHave(String... lines) {
        for (var raft : started) {
            List<String> read = raft.read(state -> List.copyOf(state.lines)).join();
            assertThat(read).containsExactly(lines);
        }
    }

    @Test
    void aFixedVersionAppliesTheCommand() throws Exception {
        sendBadCommand();

        assertThat(startAll(true).session(session, 2).propose("divide").join()).isEqualTo("undefined");
        assertAllHave("before", "undefined");
    }

    @Test
    void aSkippedCommandStaysRefusedAndAMemberThatAppliesItStops() throws Exception {
        String entry = sendBadCommand();

        ClientSession<String, String> client = startAll(false, entry).session(session, 2);
        assertThatThrownBy(() -> client.propose("divide").join()).hasRootCauseInstanceOf(CommandRefusedException.class);
        client.propose("after").join();
        assertAllHave("before", "after");

        started.remove(2).close();
        String stop;
        try {
            start(members.get(2), true);
            stop = started.remove(2).stopped().get().text();
        } catch (StartException early) {
            stop = early.getMessage();
        }
        assertThat(stop).contains("has applied different entries", "only some members skip an entry");

        start(members.get(2), true, entry);
        assertAllHave("before", "after");
        started.forEach(raft -> raft.snapshot().join());
        String address = startAll(false).raftAddress();
        started.add(new FaultyMachine()
                .builder()
                .inMemory()
                .join(address)
                .learner(true)
                .start());
        assertAllHave("before", "after");
    }

    @Test
    void aRecoveredClusterNamesTheNewValue() throws Exception {
        members = Cluster.listed(1);
        String entry = sendBadCommand();
        stopAll();
        try (StoppedMember survivor = StoppedMember.open(directory.resolve("1"))) {
            survivor.beginNewCluster();
        }

        String refusal = catchThrowable(() -> startAll(true, entry)).getMessage();
        assertThat(refusal).startsWith("skipEntry: \"" + entry + "\" must name this member's cluster");
        startAll(true, refusal.replaceAll(".*change it to \"(.*)\"", "$1"));
        assertAllHave("before");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "7", "a:0", "a:-1", "x:1", "a:1:2", "a:99999999999999999999", "12345678901234567:1"})
    void malformedEntriesAreRejected(String entry) {
        assertThatThrownBy(() -> new FaultyMachine().builder().skipEntry(entry))
                .hasMessageStartingWith("skipEntry: \"" + entry + "\" must be CLUSTER:INDEX");
    }

    @ParameterizedTest
    @ValueSource(strings = {"read", "propose"})
    void waitingInsideApplyNamesTheMistake(String command) throws Exception {
        members = Cluster.listed(1);
        var raft = startAll(false);
        assertThat(raft.propose("status").join())
                .as("the status needs no applier")
                .isEqualTo("1");

        var unused = raft.propose(command);

        assertThat(raft.stopped().get().text()).contains("failed at entry ", "apply must not wait for a request");
    }
}
