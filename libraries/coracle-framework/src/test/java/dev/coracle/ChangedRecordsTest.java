package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ValueStateMachine.Next;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts of one directory with several versions of a record. */
@Tag("jdk")
class ChangedRecordsTest {
    record Order(String item, int count) {}

    record Discounted(String item, int discount, int count) {}

    record Noted(String item, long count, String note) {}

    record Urgent(String item, int count, boolean urgent) {}

    @TempDir
    private Path directory;

    /** A member whose state is the text of its last command. */
    private <C> RaftBuilder<C, String, ValueStateMachine<C, String, String>> member(Class<C> type) {
        return member(
                new ValueStateMachine<>("", Codec.utf8(), (last, command) -> new Next<>(command.toString(), last)),
                Codec.records(type));
    }

    private <C, V> RaftBuilder<C, String, ValueStateMachine<C, String, V>> member(
            ValueStateMachine<C, String, V> machine, Codec<C> commands) {
        return Raft.builder(machine, commands, Codec.utf8())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .requestTimeout(Duration.ofSeconds(60))
                .dataDirectory(directory);
    }

    private static String refusal(RaftBuilder<?, ?, ?> member) {
        return assertThatThrownBy(() -> member.start().close())
                .isInstanceOf(StartException.class)
                .actual()
                .getMessage();
    }

    @Test
    void aForbiddenChangeNeedsItsOwnOverride() throws Exception {
        member(Order.class).start().close();
        String refusal = refusal(member(Discounted.class));
        assertThat(refusal).contains("Discounted.count moved from position 2 to 3", "acceptCodecShape set to shape-");
        String id = refusal.substring(refusal.lastIndexOf("shape-"));
        assertThat(refusal(member(Discounted.class))).isEqualTo(refusal);
        member(Discounted.class).acceptCodecShape(id).start().close();
        member(Discounted.class).start().close();
        assertThat(refusal(member(Order.class).acceptCodecShape(id))).contains("Order.count moved");
        assertThatThrownBy(() -> member(Order.class).acceptCodecShape("true"))
                .hasMessageStartingWith("acceptCodecShape: \"true\" must be");
    }

    @Test
    void aRollbackMayBeFollowedByAnotherUpgrade() throws Exception {
        try (var raft = member(Order.class).start()) {
            raft.propose(new Order("nail", 5)).join();
        }
        member(Noted.class).start().close();
        member(Order.class).start().close();
        try (var raft = member(Urgent.class).start()) {
            assertThat(raft.propose(new Urgent("nut", 1, true)).join()).contains("item=nail, count=5, urgent=false");
        }
    }

    @Test
    void aRollbackThatCannotReadTheLogKeepsTheShape() throws Exception {
        try (var raft = member(Noted.class).start()) {
            raft.propose(new Noted("nail", 5, "")).join();
        }
        try (var raft = member(Order.class).start()) {
            assertThat(raft.stopped().join().text()).contains("cannot be decoded");
        } catch (StartException early) {
            assertThat(early).hasMessageContaining("cannot be decoded");
        }
        assertThat(refusal(member(Urgent.class))).contains("Urgent.urgent changed from String to boolean");
        member(Noted.class).start().close();
    }

    @Test
    void aRollbackThatCannotReadTheSnapshotKeepsTheShape() throws Exception {
        try (var raft = holding(Noted.class, new Noted("nail", 5, "")).start()) {
            raft.propose("x").join();
            raft.snapshot().join();
        }
        assertThat(refusal(holding(Order.class, new Order("", 0)))).contains("the bytes have 3 components");
        assertThat(refusal(holding(Urgent.class, new Urgent("", 0, false)))).contains("Urgent.urgent changed");
    }

    private <V> RaftBuilder<String, String, ValueStateMachine<String, String, V>> holding(Class<V> type, V state) {
        return member(
                new ValueStateMachine<>(state, Codec.records(type), (same, text) -> new Next<>(same, text)),
                Codec.utf8());
    }

    @Test
    void aStartThatFailsBeforeTheNodeRunsIsNotRecorded() throws Exception {
        member(Order.class).start().close();
        assertThat(refusal(member(Noted.class).skipEntry("1:1"))).startsWith("skipEntry");
        member(Urgent.class).start().close();
    }

    @Test
    void onlyMovedComponentsAreRefusedAfterAnOlderVersionRan() throws Exception {
        member(Noted.class).start().close();
        assertThat(refusal(member(Urgent.class))).contains("Urgent.urgent changed from String to boolean");
        // Older versions do not write the third slot.
        try (RandomAccessFile starts =
                new RandomAccessFile(directory.resolve("starts").toFile(), "rw")) {
            starts.setLength(1_024);
        }
        record Swapped(String note, long count, String item) {}
        assertThat(refusal(member(Swapped.class))).contains("Swapped.note moved");
        member(Urgent.class).start().close();
    }

    @Test
    void aMissingOrDamagedShapeIsReplaced() throws Exception {
        Path shape = directory.resolve("shape");
        member(Order.class).start().close();
        Files.delete(shape);
        member(Discounted.class).start().close();
        Files.write(shape, Arrays.copyOf(Files.readAllBytes(shape), 20));
        member(Order.class).start().close();
        assertThat(refusal(member(Discounted.class))).contains("moved");
    }

    @Test
    void aFailedWriteKeepsTheOldShapeAndAllowsTheStart() throws Exception {
        member(Order.class).start().close();
        Files.createDirectory(directory.resolve("shape.tmp"));
        member(Noted.class).start().close();
        assertThat(refusal(member(Discounted.class))).contains("Discounted.count moved");
    }

    @Test
    void theStateOfAValueMachineIsRestoredAndChecked() throws Exception {
        for (String expected : List.of("", "nail")) {
            ValueStateMachine<String, String, Order> machine = new ValueStateMachine<>(
                    new Order("", 0),
                    Codec.records(Order.class),
                    (last, item) -> new Next<>(new Order(item, 1), last.item()));
            try (var raft = member(machine, Codec.utf8()).start()) {
                assertThat(raft.propose("nail").join()).isEqualTo(expected);
                raft.snapshot().join();
            }
        }
        assertThat(refusal(member(Order.class).stateCodec(Codec.records(Discounted.class))))
                .contains("Discounted.count moved");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theEventsOfATopicAreChecked(boolean onHost) throws Exception {
        String none = "shape-00000000";
        startWithTopic(onHost, Codec.bytes(), none);
        startWithTopic(onHost, Codec.records(Order.class), none);
        String refusal = assertThatThrownBy(() -> startWithTopic(onHost, Codec.records(Discounted.class), none))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("Discounted.count moved", onHost ? "by the type \"shop\"" : "misread: ")
                .actual()
                .getMessage();
        startWithTopic(onHost, Codec.records(Discounted.class), refusal.substring(refusal.lastIndexOf("shape-")));
    }

    private <T> void startWithTopic(boolean onHost, Codec<T> events, String accepted) throws Exception {
        Topic<T> topic = Topic.of("orders", events);
        Publisher<T> publisher = Publisher.blocking(batch -> {});
        Codec<Order> commands = Codec.records(Order.class);
        var machine = new ActiveValueStateMachine<Order, String, String>(
                "", Codec.utf8(), (same, order, effects) -> new Next<>(same, same));
        if (onHost) {
            RaftHost.builder()
                    .raftAddress("127.0.0.1:0")
                    .dataDirectory(directory)
                    .segmentBytes(1 << 20)
                    .group(
                            "shop",
                            GroupType.of("shop", group -> machine, commands, Codec.utf8())
                                    .acceptCodecShape(accepted))
                    .publisher(topic, publisher)
                    .start()
                    .close();
        } else {
            member(machine, commands)
                    .acceptCodecShape(accepted)
                    .publisher(topic, publisher)
                    .start()
                    .close();
        }
    }
}
