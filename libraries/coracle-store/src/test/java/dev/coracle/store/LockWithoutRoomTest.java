package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** It has a store of its own, since keys of other tests that go meanwhile would make room. */
@Tag("slow")
@Timeout(120)
class LockWithoutRoomTest {
    @RegisterExtension
    static final OneMember STORE = new OneMember();

    private static Contender holder() {
        return STORE.member().locks().find("tight").join().get(0).holders().get(0);
    }

    @Test
    void aLockNeedsNoRoomForTheName() throws Exception {
        Store member = STORE.member();
        try (Store worker = STORE.connect(OneMember.patient().processName("worker"))) {
            StoreStatus status = member.status();
            member.setLimits(
                    new StoreLimits(status.liveBytes() + 350, status.limits().historyBytes()));
            try (Hold hold = worker.lock("tight").acquire()) {
                assertThat(holder().token()).isEqualTo(hold.token());
                assertThat(holder().process()).isNull();

                member.setLimits(status.limits());

                Await.until(() -> "worker".equals(holder().process()));
            }
        }
    }
}
