package dev.coracle.examples.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.RaftException;
import dev.coracle.entities.Page;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.TestEntities;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The demo and torture rest on this audit, so it must notice what they look for. */
class BalanceAuditorTest {
    private final TestEntities bank = TestEntities.of(Account.TYPE);
    private final BalanceAuditor audit = new BalanceAuditor();

    @BeforeEach
    void openAndPay() {
        confirm(Account.FEES, new Account.Open(0));
        BalanceAuditor.CUSTOMERS.forEach(name -> confirm(name, new Account.Open(BalanceAuditor.OPENING_CENTS)));
        confirm("customer-0", new Account.Transfer("customer-1", 70));
        confirm("customer-0", new Account.Transfer("nobody", 500));
    }

    private void confirm(String name, Account.Request request) {
        audit.onConfirmed(request, bank.call(Account.TYPE, name, request));
    }

    private Map<String, Account> accounts() {
        return bank.entities(Account.TYPE).list("", 100).join().entries().stream()
                .collect(Collectors.toMap(Page.Entry::key, Page.Entry::value));
    }

    private long check() throws IOException {
        return audit.check(accounts(), bank.events(Account.BOOKED));
    }

    @Test
    void badRequestsChangeNothing() throws IOException {
        for (var bad : List.of(
                new Account.Hold(1, null),
                new Account.Transfer(null, 1),
                new Account.Transfer("customer-1", -5),
                new Account.Transfer("customer-1", Long.MAX_VALUE))) {
            assertThatThrownBy(() -> confirm("customer-0", bad)).isInstanceOfAny(Refusal.class, RaftException.class);
        }
        assertThat(accounts()).containsEntry("customer-0", new Account(99_928, 4));
        assertThat(check()).isEqualTo(47);
    }

    @Test
    void aTimerThatHasNotRunIsNoticed() throws IOException {
        confirm("customer-2", new Account.Hold(5, Duration.ofDays(1)));
        assertThatThrownBy(this::check).hasMessageContaining("the account customer-2");
        bank.advance(Duration.ofDays(1));
        assertThat(check()).isEqualTo(49);
    }

    @Test
    void aDoubledTransferIsNoticedAlthoughTheSumIsRight() {
        bank.call(Account.TYPE, "customer-0", new Account.Transfer("customer-1", 70));
        assertThatThrownBy(this::check).hasMessageContaining("the account ");
    }

    @Test
    void aLostEventAndLostMoneyAreNoticedAfterARestoreToo() {
        assertThatThrownBy(() -> new BalanceAuditor()
                        .check(accounts(), bank.events(Account.BOOKED).subList(0, 46)))
                .hasMessageContaining("published");
        bank.holdMessages();
        confirm("customer-0", new Account.Transfer("customer-1", 70));
        assertThatThrownBy(() -> new BalanceAuditor().check(accounts(), bank.events(Account.BOOKED)))
                .hasMessageContaining("the bank's money");
    }
}
