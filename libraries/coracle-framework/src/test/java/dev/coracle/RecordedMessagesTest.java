package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.effects.Returned;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RecordedMessagesTest {
    @Test
    void messagesAreDeliveredOnceAndRefusedOnesComeBack() {
        Recipient<Long> depots = new Recipient<>("depots", "depot", Codec.int64(), command -> 0, -1);
        List<Long> refunded = new ArrayList<>();
        var sender =
                new ActiveValueStateMachine<Long, Long, Long>(0L, Codec.int64(), (state, amount, unused) -> {
                    refunded.add(amount);
                    return new ValueStateMachine.Next<>(state, state);
                }) {
                    @Override
                    public Optional<Long> onReturned(Returned message) {
                        return message.commandFor(depots);
                    }
                };
        var effects = new RecordingEffects<Long>(Instant.EPOCH);
        List.of(1L, 99L, 2L).forEach(amount -> effects.send(depots.of("north"), amount));
        effects.send(depots.of("south"), 3L);
        List<Long> received = new ArrayList<>();

        effects.deliver(
                depots.of("north"),
                amount -> {
                    if (amount > 10) {
                        throw new CommandRefusedException("no room");
                    }
                    received.add(amount);
                },
                sender);

        assertThat(received).containsExactly(1L, 2L);
        assertThat(refunded).containsExactly(99L);
        assertThat(effects.messages(depots)).containsExactly(3L);
    }
}
