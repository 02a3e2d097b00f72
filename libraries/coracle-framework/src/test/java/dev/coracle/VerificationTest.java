package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("slow")
class VerificationTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final List<FaultyMachine> machines = new ArrayList<>();
    private Raft<String, String, FaultyMachine> first;

    /** One voter and learners, so that a loaded machine causes no elections. */
    private void start(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            FaultyMachine machine = new FaultyMachine();
            var builder = machine.builder().inMemory().tickInterval(Duration.ofMillis(10));
            machine.raft = (i == 0 ? builder : builder.join(first.raftAddress()).learner(true)).start();
            machines.add(machine);
            first = machines.get(0).raft;
        }
        first.awaitAppliedEverywhere(first.proposeWithIndex("a").join().index()).join();
    }

    @AfterEach
    void noMemberHasFailedAndAllPinsAreClosed() {
        machines.forEach(machine -> machine.raft.close());
        for (FaultyMachine machine : machines) {
            assertThat(machine.raft.stopped().join().kind()).isEqualTo(StopReason.Kind.CLOSED);
            Await.until("pins are closed", () -> machine.openPins.get() == 0);
        }
    }

    @Test
    void findsALeakedStateAndRandomness() throws Exception {
        start(3);
        try (ClusterClient client = ClusterClient.open(List.of(first.raftAddress()))) {
            Verification equal = client.verify(TIMEOUT).join();
            assertThat(equal.problems()).isEmpty();
            assertThat(equal.pinningChecked()).isFalse();
            assertThat(equal.digests().values())
                    .hasSize(3)
                    .containsOnly("ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb");

            machines.get(1).raft.read(state -> state.lines).join().clear();
            Verification leaked = client.verify(TIMEOUT).join();
            assertThat(leaked.problems())
                    .containsExactly("member 2 differs at index " + leaked.index() + " from the majority");
        }

        first.propose("random").join();
        machines.get(1).raft.close();
        Verification random = machines.get(2).raft.verify(TIMEOUT).join();
        assertThat(random.differing()).containsExactly(1L, 3L);
        assertThat(random.problems().get(0)).endsWith("no majority agrees on a state");
        assertThat(random.problems().get(2)).startsWith("member 2 cannot be compared: it does not answer");
    }

    @Test
    void findsAStateThatNoMemberPinsUnderLoad() throws Exception {
        start(3);
        machines.forEach(machine -> machine.pin = () -> FaultyMachine.writing(machine.lines));
        // A starved machine may apply nothing between the members' writes.
        Await.until("the members differ", () -> {
            CompletableFuture<Verification> result = first.verify(TIMEOUT);
            while (!result.isDone()) {
                first.propose("more").join();
            }
            return !result.join().differing().isEmpty();
        });
        assertThat(first.verify(TIMEOUT).join().problems()).isEmpty();
    }

    @Test
    void snapshotCodeThatThrowsIsReported() throws Exception {
        start(2);
        machines.get(0).pin = () -> {
            throw new UnsupportedOperationException("not\nyet");
        };
        machines.get(1).pin = () -> out -> {
            throw new StackOverflowError();
        };

        assertThat(first.verify(TIMEOUT).join().problems())
                .containsExactly(
                        "member 1 cannot be compared: pinning its snapshot threw java.lang.UnsupportedOperationException: not yet",
                        "member 2 cannot be compared: writing its snapshot threw java.lang.StackOverflowError");
    }

    @Test
    void aHangingWriteHoldsNoFurtherPinsAndAnEndlessOneIsCancelled() throws Exception {
        start(1);
        CompletableFuture<Boolean> writing = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        machines.get(0).pin = () -> out -> {
            writing.complete(true);
            while (released.join()) {
                out.write(0);
            }
        };
        CompletableFuture<Verification> replaced = first.verify(TIMEOUT);
        writing.get();

        assertThat(first.verify(Duration.ofSeconds(6)).join().problems())
                .singleElement()
                .asString()
                .contains("still writing");
        assertThat(replaced.join().problems()).singleElement().asString().contains("another verification has begun");
        assertThat(machines.get(0).openPins).hasValue(1);
        released.complete(true);
    }
}
