package dev.coracle.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.GroupType;
import dev.coracle.StateMachine;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SnapshotRoundTripCheckTest {
    /** Hands out numbered tickets, with one mistake. */
    private static final class Tickets implements StateMachine<String, Long> {
        private final Set<String> tickets = new TreeSet<>();
        private final String mistake;
        private long next;

        Tickets(String mistake) {
            this.mistake = mistake;
        }

        @Override
        public Long apply(String owner) {
            if (owner.isEmpty()) {
                throw new CommandRefusedException("no owner");
            }
            tickets.add(owner + (mistake.equals("random") ? UUID.randomUUID() : next));
            return next++;
        }

        @Override
        public PinnedState snapshot() {
            Set<String> pinned = mistake.equals("nopin") ? tickets : Set.copyOf(tickets);
            return out -> {
                Writer writer = new OutputStreamWriter(out, UTF_8);
                writer.write(String.join("\n", pinned));
                if (!mistake.equals("noflush")) {
                    writer.flush();
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            if (mistake.equals("throws")) {
                throw new IOException("too short");
            }
            if (!mistake.equals("noclear")) {
                tickets.clear();
            }
            new String(in.readAllBytes(), UTF_8).lines().forEach(tickets::add);
            next = mistake.equals("nocounter") ? 0 : tickets.size();
        }
    }

    private static void check(String mistake, String... commands) {
        RaftClusterExtension.<String, Long, Tickets>of(() -> new Tickets(mistake), Codec.utf8(), Codec.int64())
                .assertSnapshots(machine -> machine.tickets, List.of(commands));
    }

    @Test
    void aCorrectMachinePasses() {
        check("none", "ada", "", "ben");
    }

    @Test
    void aValueMachinePasses() {
        RaftClusterExtension.of(
                        () -> new ValueStateMachine<Long, Long, Long>(
                                0L, Codec.int64(), (sum, number) -> new ValueStateMachine.Next<>(sum + number, sum)),
                        Codec.int64(),
                        Codec.int64())
                .assertSnapshots(ValueStateMachine::value, List.of(40L, 2L, -7L));
    }

    @Test
    void aMachineWithEffectsGetsTheIndexAndTheTimeOfEachCommand() {
        RaftClusterExtension.of(
                        () -> new ActiveValueStateMachine<Long, Long, Long>(
                                0L, Codec.int64(), (sum, number, effects) -> {
                                    assertThat(effects.entry().index()).isEqualTo(number);
                                    assertThat(effects.now().getEpochSecond()).isEqualTo(number);
                                    effects.schedule("again", effects.now(), number);
                                    return new ValueStateMachine.Next<>(sum + number, sum);
                                }),
                        Codec.int64(),
                        Codec.int64())
                .assertSnapshots(ValueStateMachine::value, List.of(1L, 2L, 3L));
    }

    @Test
    void theMachinesOfAGroupTypeAreChecked() {
        GroupType<String, Long, Tickets> type = GroupType.of("tickets", Tickets::new, Codec.utf8(), Codec.int64());
        RaftHostExtension.assertSnapshots("tickets/0", type, machine -> machine.tickets, List.of("ada"));
        assertThatThrownBy(() ->
                        RaftHostExtension.assertSnapshots("nopin", type, machine -> machine.tickets, List.of("ada")))
                .hasMessageContaining("is not pinned");
    }

    @ParameterizedTest
    @CsvSource({
        "noflush, after command 1 is incomplete, expected [[ada0]] but was [[]]",
        "nocounter, after command 1 is incomplete, ben0",
        "throws, is incomplete, too short",
        "nopin, is not pinned, ben1",
        "noclear, does not replace an existing state, ben1",
        "random, apply must be deterministic, After command 1"
    })
    void eachMistakeIsNamed(String mistake, String blame, String evidence) {
        assertThatThrownBy(() -> check(mistake, "ada", "ben"))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll(blame, evidence);
    }

    @Test
    void commandsThatCouldRevealNothingAreRefused() {
        assertThatThrownBy(() -> check("noflush", ""))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("commands: none of the 1 changes the state");
    }
}
