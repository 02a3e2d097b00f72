package dev.coracle.etcd.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequestMemoryBudgetTest {
    private static final long MIB = 1 << 20;

    private final RequestMemoryBudget budget = new RequestMemoryBudget(10 * MIB);
    private final List<String> evicted = new ArrayList<>();

    private RequestMemoryBudget.Claim claim(RequestMemoryBudget.Share share, String name, long bytes) {
        RequestMemoryBudget.Claim claim = share.newClaim(() -> evicted.add(name));
        claim.resize(bytes);
        return claim;
    }

    private RequestMemoryBudget.Claim claimAlone(String name, long bytes) {
        return claim(budget.new Share(), name, bytes);
    }

    @Test
    void aConnectionGetsHalf() {
        RequestMemoryBudget.Share share = budget.new Share();
        RequestMemoryBudget.Claim first = claim(share, "first", 5 * MIB);
        claim(share, "small", 2_000);
        claim(share, "too much", 3_000);
        first.resize(0);
        claim(share, "later", 5 * MIB);
        assertThat(evicted).containsExactly("too much");
    }

    @Test
    void theLargestCallThatIsNotPinnedMakesRoom() {
        assertThat(claimAlone("pinned", 5 * MIB).maybePin()).isTrue();
        claimAlone("modest", 2 * MIB);
        RequestMemoryBudget.Claim hoarder = claimAlone("hoarder", 3 * MIB);
        claimAlone("newcomer", 3_000);
        assertThat(evicted).containsExactly("hoarder");
        assertThat(hoarder.maybePin()).isFalse();
    }

    @Test
    void modestConnectionsAreServedWhilePinnedCallsKeepTheWhole() {
        claimAlone("pinned", 5 * MIB).maybePin();
        claimAlone("pinned", 5 * MIB).maybePin();
        assertThat(claimAlone("modest", 10_000).maybePin()).isTrue();
        claimAlone("large", 100_000);
        assertThat(evicted).containsExactly("large");
    }

    @Test
    void evictedCallsCountUntilTheyAreFreed() {
        claimAlone("modest", 4 * MIB);
        RequestMemoryBudget.Claim hoarder = claimAlone("hoarder", 5 * MIB);
        claimAlone("second", 4 * MIB + 1);
        claimAlone("early", 2 * MIB);
        claimAlone("tiny", 3_000);
        hoarder.resize(0);
        claimAlone("late", MIB / 2);
        assertThat(evicted).containsExactly("hoarder", "early");
    }
}
