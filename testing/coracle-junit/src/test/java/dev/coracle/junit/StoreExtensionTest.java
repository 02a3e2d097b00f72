package dev.coracle.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.store.FencedSemaphore;
import dev.coracle.store.Hold;
import dev.coracle.store.HoldLostException;
import dev.coracle.store.Store;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(120)
class StoreExtensionTest {
    @RegisterExtension
    static final StoreExtension STORES = new StoreExtension();

    @Test
    void aLockThatIsTakenAwayIsLostAtOnceAndPassesOn() throws InterruptedException {
        Store first = STORES.connect();
        Store second = STORES.connect();
        STORES.connect().close();
        Hold lost = first.lock("a/b").acquire();
        Hold kept = first.lock("kept").acquire();
        assertThat(second.lock("a/b").tryAcquire(Duration.ZERO)).isEmpty();

        STORES.takeAway("a/b");

        assertThat(lost.isValid()).isFalse();
        assertThat(lost.lost()).isDone();
        assertThat(kept.isValid()).isTrue();
        assertThat(second.lock("a/b").acquire().token()).isGreaterThan(lost.token());
        assertThatThrownBy(lost::close).isInstanceOf(HoldLostException.class);
    }

    @Test
    void oneHoldCanBeTakenAwayOnce() throws InterruptedException {
        Hold hold = STORES.store().lock("once").acquire();
        STORES.takeAway(hold);
        assertThat(hold.isValid()).isFalse();
        assertThatThrownBy(() -> STORES.takeAway(hold)).hasMessageContaining("has ended");
        assertThatThrownBy(() -> STORES.takeAway("once")).hasMessageContaining("nobody holds \"once\"");
    }

    @Test
    void aSharedHoldIsTakenAloneOrWithAllOthers() throws InterruptedException {
        FencedSemaphore permits = STORES.store().semaphore("shared", 3);
        Hold first = permits.acquire();
        List<Hold> others = List.of(
                permits.acquire(),
                permits.acquire(),
                STORES.store().readWriteLock("shared").readLock().acquire());

        STORES.takeAway(first);
        assertThat(first.isValid()).isFalse();
        assertThat(others).allMatch(Hold::isValid);

        STORES.takeAway("shared");
        assertThat(others).noneMatch(Hold::isValid);
    }

    @Test
    void aStoreFromElsewhereLosesItsHold() throws InterruptedException {
        try (Store own = Store.builder()
                .leaseTtl(Duration.ofHours(1))
                .requestTimeout(Duration.ofSeconds(30))
                .connect(client -> client.addresses(STORES.address()))) {
            Hold hold = own.lock("own").acquire();
            StoreExtension.takeAway(own, "own");
            assertThat(hold.isValid()).isFalse();
        }
    }

    @Test
    void theEndOfATestClosesAllStores() throws InterruptedException {
        StoreExtension stores = new StoreExtension();
        Store member = stores.store();
        stores.beforeEach(null);
        assertThat(stores.store()).isSameAs(member);
        Hold hold = stores.connect().lock("a").acquire();

        stores.afterEach(null);

        assertThat(hold.isValid()).isFalse();
        assertThat(member.member().orElseThrow().stopped()).isDone();
    }
}
