package dev.coracle.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.CommandRefusedException;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.effects.Returned;
import dev.coracle.examples.bank.Accounts.Balance;
import dev.coracle.examples.bank.Accounts.Booked;
import dev.coracle.examples.bank.Accounts.Credit;
import dev.coracle.examples.bank.Accounts.Hold;
import dev.coracle.examples.bank.Accounts.Open;
import dev.coracle.examples.bank.Accounts.Request;
import dev.coracle.examples.bank.Accounts.Transfer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AccountsTest {
    private final Accounts accounts = new Accounts();
    private final RecordingEffects<Request> effects = new RecordingEffects<>(Instant.EPOCH);

    @BeforeEach
    void open() {
        accounts.apply(new Open("ann", 100), effects);
    }

    @Test
    void holdsExpireInTheOrderOfTheirTimes() {
        accounts.apply(new Hold("ann", 10, Duration.ofMinutes(9)), effects);

        accounts.apply(new Hold("ann", 20, Duration.ofMinutes(5)), effects);

        effects.advance(Duration.ofMinutes(4), accounts);
        assertThat(accounts.query(new Balance("ann"))).isEqualTo(70);
        effects.advance(Duration.ofHours(1), accounts);

        assertThat(effects.events(Accounts.BOOKINGS))
                .extracting(Booked::cents)
                .containsExactly(100L, -10L, -20L, 20L, 10L);
        assertThat(effects.timers()).isEmpty();
    }

    @Test
    void aReturnedTransferIsRefunded() {
        accounts.apply(new Transfer("ann", "bob", 30), effects);
        Request credit = new Credit("bob", 30, "ann");
        assertThat(effects.messages(Accounts.SHARDS.of("bob"))).containsExactly(credit);

        Request refund = accounts.onReturned(Returned.of(Accounts.SHARDS, credit, "no account"))
                .orElseThrow();

        assertThat(accounts.apply(refund, effects)).isEqualTo(100);
    }

    @Test
    @SuppressWarnings("NullAway") // A decoded request can lack any field.
    void commandsThatApplyCannotHandleAreRefused() {
        for (Request request : List.of(
                new Open(null, 1),
                new Transfer(null, "bob", 1),
                new Transfer("ann", null, 1),
                new Credit(null, 1, "bob"),
                new Credit("ann", 1, null),
                new Hold(null, 1, Duration.ZERO),
                new Hold("ann", 1, null),
                new Hold("ann", 1, Duration.ofSeconds(Long.MAX_VALUE)))) {
            assertThatThrownBy(() -> Accounts.check(request), "%s", request)
                    .isInstanceOf(CommandRefusedException.class);
        }
        Accounts.check(new Transfer("ann", "bob", 1));
    }

    @Test
    void aSnapshotHasNoLaterCommands() throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var pinned = accounts.snapshot()) {
            accounts.apply(new Transfer("ann", "bob", 30), effects);
            pinned.writeTo(bytes);
        }

        accounts.restore(new ByteArrayInputStream(bytes.toByteArray()));

        assertThat(accounts.apply(new Transfer("ann", "bob", 1), effects)).isEqualTo(99);
    }
}
