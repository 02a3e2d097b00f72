package dev.coracle.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.CommandRefusedException;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.effects.Returned;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation")
class AccountsTest {
    private final Accounts accounts = new Accounts();
    private final RecordingEffects<Accounts.Request> effects = new RecordingEffects<>(Instant.EPOCH);

    @BeforeEach
    void open() {
        accounts.apply(new Accounts.Open("ann", 100), effects);
    }

    @Test
    void holdsExpireInTheOrderOfTheirTimes() {
        accounts.apply(new Accounts.Hold("ann", 10, Duration.ofMinutes(9)), effects);

        accounts.apply(new Accounts.Hold("ann", 20, Duration.ofMinutes(5)), effects);

        effects.advance(Duration.ofMinutes(4), accounts);
        assertThat(accounts.query(new Accounts.Balance("ann"))).isEqualTo(70);
        effects.advance(Duration.ofHours(1), accounts);

        assertThat(effects.events(Accounts.BOOKINGS))
                .extracting(Accounts.Booked::cents)
                .containsExactly(100L, -10L, -20L, 20L, 10L);
        assertThat(effects.timers()).isEmpty();
    }

    @Test
    void aReturnedTransferIsRefunded() {
        accounts.apply(new Accounts.Transfer("ann", "bob", 30), effects);
        Accounts.Request credit = new Accounts.Credit("bob", 30, "ann");
        assertThat(effects.messages(Accounts.SHARDS.of("bob"))).containsExactly(credit);

        Accounts.Request refund = accounts.onReturned(Returned.of(Accounts.SHARDS, credit, "no account"))
                .orElseThrow();

        assertThat(accounts.apply(refund, effects)).isEqualTo(100);
    }

    @Test
    @SuppressWarnings("NullAway") // A decoded request can lack any field.
    void commandsThatApplyCannotHandleAreRefused() {
        for (Accounts.Request request : List.of(
                new Accounts.Open(null, 1),
                new Accounts.Transfer(null, "bob", 1),
                new Accounts.Transfer("ann", null, 1),
                new Accounts.Credit(null, 1, "bob"),
                new Accounts.Credit("ann", 1, null),
                new Accounts.Hold(null, 1, Duration.ZERO),
                new Accounts.Hold("ann", 1, null),
                new Accounts.Hold("ann", 1, Duration.ofSeconds(Long.MAX_VALUE)))) {
            assertThatThrownBy(() -> Accounts.check(request), "%s", request)
                    .isInstanceOf(CommandRefusedException.class);
        }
        Accounts.check(new Accounts.Transfer("ann", "bob", 1));
    }

    @Test
    void aSnapshotHasNoLaterCommands() throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var pinned = accounts.snapshot()) {
            accounts.apply(new Accounts.Transfer("ann", "bob", 30), effects);
            pinned.writeTo(bytes);
        }

        accounts.restore(new ByteArrayInputStream(bytes.toByteArray()));

        assertThat(accounts.apply(new Accounts.Transfer("ann", "bob", 1), effects))
                .isEqualTo(99);
    }
}
