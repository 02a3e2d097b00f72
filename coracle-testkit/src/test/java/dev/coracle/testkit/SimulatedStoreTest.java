package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.store.Hold;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class SimulatedStoreTest {
    private static final Duration TTL = Duration.ofSeconds(10);

    @Test
    void theLockOfAnIsolatedHolderPassesOn() throws InterruptedException {
        try (SimulatedStore world = new SimulatedStore(1, 3, TTL)) {
            Hold first = world.member(0).lock("billing").acquire();
            world.cluster().isolate(0);

            Hold next = world.connect().lock("billing").acquire();

            assertThat(first.isValid()).isFalse();
            assertThat(first.lost()).isDone();
            assertThat(next.token()).isGreaterThan(first.token());
        }
    }

    @Test
    void aMemberThatStartsAgainHasANewStore() {
        try (SimulatedStore world = new SimulatedStore(1, 1, TTL)) {
            world.member(0).counter("invoices").add(7);
            world.cluster().crash(0);
            assertThatThrownBy(() -> world.member(0)).hasMessageStartingWith("host: no member runs on 0");

            world.cluster().startFirst(0, 1);

            assertThat(world.member(0).counter("invoices").get()).isEqualTo(7);
        }
    }

    @Test
    void aStoreNeedsAMember() {
        assertThatThrownBy(() -> new SimulatedStore(1, 0, TTL)).hasMessage("count: 0 must be from 1 to 9");
    }
}
