package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.store.internal.facade.DefaultStore;
import dev.coracle.testsupport.Await;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An operator's member, and a connected process that holds locks. The simulation checks how soon a holder notices a loss. */
@Timeout(120)
@Tag("slow")
class LockDirectoryTest {
    @RegisterExtension
    static final OneMember STORE = new OneMember();

    private static final Duration PATIENT = Duration.ofSeconds(60);

    private final Store member = STORE.member();
    private final LockDirectory locks = member.locks();
    private final Store worker = STORE.connect(OneMember.patient().processName("worker"));

    @AfterEach
    void close() {
        worker.close();
    }

    private LockState await(String name, Predicate<LockState> condition) {
        Await.until(() -> locks.find(name).join().stream().anyMatch(condition));
        return locks.find(name).join().get(0);
    }

    private Contender holderOf(String name) {
        return locks.find(name).join().get(0).holders().get(0);
    }

    private void checkHolds() {
        ((DefaultStore) worker).checkHolds().join();
    }

    @Test
    void showsTheHolderWithItsTimeAndTheWaitersInOrder() throws Exception {
        Instant before = Instant.ofEpochMilli(System.currentTimeMillis());
        Hold hold = worker.election("a/b:c").campaign("10.0.0.7");
        Instant after = Instant.now();
        assertThat(holderOf("a/b:c").process()).isEqualTo("worker");
        CompletableFuture<Hold> first = member.lock("a/b:c").acquireAsync();
        await("a/b:c", state -> state.waiters().size() == 1);
        var unused = worker.lock("a/b:c").acquireAsync();

        LockState state = await(
                "a/b:c",
                now -> now.waiters().size() == 2 && now.holders().get(0).since() != null);

        Contender holder = state.holders().get(0);
        assertThat(holder.token()).isEqualTo(hold.token());
        assertThat(holder.value()).isEqualTo("10.0.0.7");
        assertThat(holder.since()).isBetween(before, after);
        assertThat(holder.warning()).isEmpty();
        assertThat(state.waiters().get(0).process())
                .endsWith(" pid " + ProcessHandle.current().pid());
        assertThat(state.waiters().get(1).process()).isEqualTo("worker");
        first.cancel(false);

        // Processes of other versions read these keys, so they are a format.
        String name = "coracle:process:" + Long.toHexString(holder.lease());
        assertThat(STORE.entries(name))
                .allMatch(entry -> entry.lease() == holder.lease())
                .map(entry -> entry.key().toStringUtf8() + " " + entry.value().toStringUtf8())
                .containsExactly(
                        name + " worker",
                        name + ":" + hold.token() / 256 + " " + hold.token() + "="
                                + holder.since().toEpochMilli() + "\n");
    }

    @Test
    void freesOnlyTheHoldThatIsNamed() throws Exception {
        Hold billing = worker.lock("billing").acquire();
        Hold other = worker.lock("other").acquire();
        CompletableFuture<Hold> next = member.lock("billing").acquireAsync();
        long waiting = await("billing", state -> !state.waiters().isEmpty())
                .waiters()
                .get(0)
                .token();
        assertThat(locks.free("billing", other.token()).join()).isEmpty();
        assertThat(locks.free("billing", waiting).join()).isEmpty();
        assertThat(locks.free("billing", 0).join()).isEmpty();
        assertThat(locks.free("billing", -1).join()).isEmpty();

        assertThat(locks.free("billing", billing.token()).join()).isPresent();

        next.join().close();
        checkHolds();
        assertThat(billing.lost().join().isValid()).isFalse();
        assertThatThrownBy(billing::close).hasMessageContaining("its key was deleted");
        assertThat(other.isValid()).isTrue();
        assertThat(locks.free("billing", billing.token()).join()).isEmpty();
    }

    @Test
    void freesALockWhoseQueueFitsNoResult() throws Exception {
        String name = "\u20ac".repeat(1024);
        Hold hold = member.lock(name).acquire();
        long lease = member.keys().grant(PATIENT).join().id();
        for (int batch = 0; batch < 28; batch++) {
            member.keys()
                    .txn(Op.all(IntStream.range(100 * batch, 100 * batch + 100)
                            .mapToObj(i -> Op.put(name + "/" + Long.toHexString(lease) + "-" + i, "")
                                    .withLease(lease))
                            .toArray(Op[]::new)))
                    .join();
        }
        try {
            assertThat(locks.free(name, hold.token()).join()).isPresent();
        } finally {
            member.keys().revoke(lease).join();
        }
    }

    @Test
    void aWaiterWhoseKeyIsDeletedQueuesAgain() throws Exception {
        Hold first = member.lock("billing").acquire();
        List<CompletableFuture<Void>> waiters = IntStream.range(0, 3)
                .mapToObj(i -> worker.lock("billing").acquireAsync().thenAccept(Hold::close))
                .toList();
        long lease = await("billing", state -> state.waiters().size() == 3)
                .waiters()
                .get(0)
                .lease();

        member.keys()
                .delete(Op.delete(Span.prefix("billing/" + Long.toHexString(lease))))
                .join();
        first.close();

        assertThat(waiters).allSatisfy(CompletableFuture::join);
    }

    @Test
    void manyHoldsArePagedAndCheckedOneByOne() {
        List<CompletableFuture<Hold>> holds = IntStream.range(1000, 2200)
                .mapToObj(i -> worker.lock("job " + i).acquireAsync())
                .toList();
        holds.forEach(CompletableFuture::join);
        List<String> names = new ArrayList<>();
        for (String cursor = ""; cursor != null; ) {
            LockDirectory.Page page = locks.list("job 21", cursor, 30).join();
            page.locks().forEach(state -> names.add(state.name()));
            cursor = page.next();
        }
        assertThat(names)
                .isEqualTo(IntStream.range(2100, 2200).mapToObj(i -> "job " + i).toList());

        member.keys().delete(Op.delete(Span.prefix("job 21"))).join();
        checkHolds();

        holds.subList(1100, 1200).forEach(hold -> hold.join().lost().join());
        assertThat(holds.subList(0, 1100)).allMatch(hold -> hold.join().isValid());
    }

    @Test
    void listsEveryKindAndNoOtherKeys() throws Exception {
        long lease = member.keys().grant(PATIENT).join().id();
        member.keys()
                .txn(Op.all(
                        Op.put("/etcd/lock/" + Long.toHexString(lease), "").withLease(lease),
                        Op.put("service/10", "").withLease(lease),
                        Op.put("plain", ""),
                        Op.put("shedlock:report", "host-7 uuid 01").withTtl(PATIENT)))
                .join();
        Hold reader = worker.readWriteLock("index").readLock().acquire();
        Hold laterReader = worker.readWriteLock("index").readLock().acquire();
        var unusedWriter = worker.readWriteLock("index").writeLock().acquireAsync();
        Hold permit = worker.semaphore("pool", 1).acquire();
        CompletableFuture<Hold> next = worker.semaphore("pool", 1).acquireAsync();
        await("index", state -> state.waiters().size() == 1);
        var unusedReader = worker.readWriteLock("index").readLock().acquireAsync();
        await("index", state -> state.waiters().size() == 2);
        await("pool", state -> state.waiters().size() == 1);

        assertThat(locks.list("", "", 10).join().locks())
                .map(state -> state.kind() + " " + state.name() + " "
                        + state.holders().size())
                .containsExactly(
                        "LOCK /etcd/lock 1", "READ_WRITE_LOCK index 2", "SEMAPHORE pool 1", "SHEDLOCK report 1");
        assertThat(holderOf("index").reader()).isTrue();
        assertThat(holderOf("report").process()).isEqualTo("host-7");
        assertThat(holderOf("report").since()).isNotNull();
        assertThat(holderOf("/etcd/lock").warning().orElseThrow()).contains(Long.toHexString(lease));

        for (LockState state : locks.list("", "", 10).join().locks()) {
            assertThat(state.waiters())
                    .allMatch(waiter ->
                            locks.free(state.name(), waiter.token()).join().isEmpty());
        }
        assertThat(locks.free("index", laterReader.token()).join()).isPresent();
        assertThat(holderOf("index").token()).isEqualTo(reader.token());
        assertThat(locks.free("pool", permit.token()).join()).isPresent();
        assertThat(locks.free("report", holderOf("report").token()).join()).isPresent();
        locks.revoke(lease).join();
        next.join();
        assertThat(locks.list("", "", 10).join().locks()).map(LockState::name).containsExactly("index", "pool");
    }

    @Test
    void refusesBadArguments() {
        assertThatThrownBy(() -> locks.list("", "", 0).join()).hasMessage("limit: 0 must be from 1 to 1000");
        assertThatThrownBy(() -> locks.list("", "page 2", 1).join()).hasMessageStartingWith("cursor: \"page 2\"");
        assertThatThrownBy(() -> Store.builder().processName("")).hasMessageStartingWith("processName: 0 characters");
    }

    @Test
    void aReleaseThatFindsItsKeyGoneReportsTheLoss() throws Exception {
        try (Store unaware = STORE.connect(OneMember.patient().leaseTtl(Duration.ofHours(1)))) {
            Hold freed = unaware.lock("unaware").acquire();
            Hold revoked = unaware.semaphore("unaware-too", 2).acquire();
            member.keys().delete(Op.delete(Span.prefix("unaware/"))).join();
            assertThatThrownBy(freed::close)
                    .isInstanceOf(HoldLostException.class)
                    .hasMessageContaining("its key was deleted");

            member.keys().revoke(holderOf("unaware-too").lease()).join();
            assertThatThrownBy(revoked.closeAsync()::join).hasCauseInstanceOf(HoldLostException.class);
            assertThat(unaware.activity().lostHolds()).isEqualTo(2);
            assertThat(unaware.activity().holders()).isZero();
        }
    }
}
