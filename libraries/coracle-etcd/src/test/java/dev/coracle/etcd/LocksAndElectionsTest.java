package dev.coracle.etcd;

import static dev.coracle.etcd.RawClient.LOCK;
import static dev.coracle.etcd.RawClient.UNLOCK;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.store.Hold;
import dev.coracle.testsupport.Await;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LocksAndElectionsTest extends Served {
    private static final String ELECTION = "v3electionpb.Election/";

    private RawClient.Exchange queue(String method, String name, long lease, int place) throws Exception {
        RawClient.Exchange waiter = client.begin(method, 1, name, 2, lease, 3, "later");
        Await.until(() -> count(name) == place);
        return waiter;
    }

    @Test
    void aLockPassesToTheNextWaiterWhoseLeaseLasts() throws Exception {
        long holder = grant();
        long doomed = grant();
        long heir = grant();
        String key = client.call(LOCK, 1, "l", 2, holder).text(2);
        assertThat(key).isEqualTo("l/" + Long.toHexString(holder));
        assertThat(client.call(LOCK, 1, "l", 2, holder).text(2))
                .as("the same lease again")
                .isEqualTo(key);
        RawClient.Exchange second = queue(LOCK, "l", doomed, 2);
        RawClient.Exchange third = queue(LOCK, "l", heir, 3);

        client.call(RawClient.REVOKE, 1, doomed);
        assertThat(second.end()).isEqualTo("UNKNOWN: mutex: session is expired");
        long released = client.call(UNLOCK, 1, key).revision();
        assertThat(third.next().revision()).isGreaterThanOrEqualTo(released);
    }

    @Test
    void aCanceledWaitRemovesItsKey() throws Exception {
        client.call(LOCK, 1, "c");
        queue(LOCK, "c", grant(), 2).cancel();
        Await.until(() -> count("c") == 1);
    }

    @Test
    void aCanceledWaitLeavesTheKeyToACallThatHasRepeatedIt() throws Exception {
        String held = client.call(LOCK, 1, "r", 2, grant()).text(2);
        long lease = grant();
        String key = "r/" + Long.toHexString(lease);
        RawClient.Exchange abandoned = queue(LOCK, "r", lease, 2);
        RawClient.Exchange repeated = client.begin(LOCK, 1, "r", 2, lease);
        Await.until(() -> client.call(RawClient.RANGE, 1, key).message(2).number(4) == 2);
        abandoned.cancel();
        client.call(UNLOCK, 1, held);
        Fields won = repeated.next();
        assertThat(won.text(2)).isEqualTo(key);
        assertThat(client.call(LOCK, 1, "r", 2, lease))
                .as("a holder writes nothing")
                .isEqualTo(won);
    }

    @Test
    @Tag("slow")
    void aCrowdBeyondTheLimitOfPendingRequestsQueuesAndLeavesWhileOtherLocksWork() throws Exception {
        int crowd = 4_500;
        AtomicInteger steps = new AtomicInteger();
        serve(settings -> settings.beforeStep(steps::incrementAndGet));
        String held = client.call(LOCK, 1, "w", 2, grant()).text(2);
        RawClient.Exchange heir = queue(LOCK, "w", grant(), 2);
        long lease = grant();
        try (RawClient waiters = new RawClient(server)) {
            for (int i = 0; i < crowd; i++) {
                waiters.begin(LOCK, 1, "w");
            }
            Await.until(() -> passes("other", lease) && count("w") == 2 + crowd);
            int before = steps.get();
            client.call(UNLOCK, 1, held);
            heir.next();
            assertThat(steps.get() - before).as("the steps of a handover").isLessThan(crowd / 2);
        }
        Await.until(() -> passes("other", lease) && count("w") == 1);
    }

    private boolean passes(String name, long lease) {
        return client.failure(UNLOCK, 1, client.call(LOCK, 1, name, 2, lease).text(2))
                .equals(RawClient.OK);
    }

    @Test
    void javaAndEtcdsClientsQueueForTheSameLock() throws Exception {
        RawClient.Exchange waiter;
        try (Hold hold = store.lock("shared").acquire()) {
            waiter = queue(LOCK, "shared", grant(), 2);
            assertThat(hold.isValid()).isTrue();
        }
        String key = waiter.next().text(2);
        assertThat(store.lock("shared").tryLock()).isFalse();
        client.call(UNLOCK, 1, key);
        store.lock("shared").acquire().close();
    }

    @Test
    void anObserverSeesEachLeaderAndEachValue() throws Exception {
        assertThat(client.failure(ELECTION + "Leader", 1, "e")).isEqualTo("UNKNOWN: election: no leader");
        Fields first =
                client.call(ELECTION + "Campaign", 1, "e", 2, grant(), 3, "one").message(2);
        RawClient.Exchange observer = client.begin(ELECTION + "Observe", 1, "e");
        assertThat(observer.next().message(2).text(5)).isEqualTo("one");
        RawClient.Exchange second = queue(ELECTION + "Campaign", "e", grant(), 2);

        client.call(ELECTION + "Proclaim", 1, first, 2, "news");
        client.call(ELECTION + "Resign", 1, first);
        assertThat(observer.next().message(2).text(5)).isEqualTo("news");
        assertThat(observer.next().message(2).text(5)).isEqualTo("later");
        assertThat(client.call(ELECTION + "Leader", 1, "e").message(2).text(1))
                .isEqualTo(second.next().message(2).text(2));
        assertThat(client.failure(ELECTION + "Proclaim", 1, first)).isEqualTo("UNKNOWN: election: not leader");
        assertThat(client.failure(ELECTION + "Resign")).contains("must be provided");
    }

    @Test
    void aLeaderThatCampaignsAgainChangesItsValue() {
        long lease = grant();
        Fields first = client.call(ELECTION + "Campaign", 1, "again", 2, lease, 3, "one")
                .message(2);
        assertThat(client.call(ELECTION + "Campaign", 1, "again", 2, lease, 3, "two")
                        .message(2))
                .isEqualTo(first);
        assertThat(client.call(ELECTION + "Leader", 1, "again").message(2).text(5))
                .isEqualTo("two");
    }
}
