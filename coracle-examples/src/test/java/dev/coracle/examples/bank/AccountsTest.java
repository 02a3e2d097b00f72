package dev.coracle.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.RecordingEffects;
import dev.coracle.effects.Returned;
import dev.coracle.examples.bank.Accounts.Balance;
import dev.coracle.examples.bank.Accounts.Booked;
import dev.coracle.examples.bank.Accounts.Credit;
import dev.coracle.examples.bank.Accounts.Hold;
import dev.coracle.examples.bank.Accounts.Open;
import dev.coracle.examples.bank.Accounts.Request;
import dev.coracle.examples.bank.Accounts.Transfer;
import java.time.Duration;
import java.time.Instant;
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
}
