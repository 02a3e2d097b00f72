package dev.coracle.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.Shards;
import dev.coracle.StateMachine;
import dev.coracle.ValueStateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The store on a host whose other groups all hang, while other processes flood them. */
@Tag("long")
@Tag("every-commit")
@Timeout(180)
class HungShardsLongTest {
    private static final int SHARDS = 64;
    private static final Duration TTL = Duration.ofSeconds(10);

    private static final GroupType<Long, Long, StateMachine<Long, Long>> HANGING = GroupType.of(
            "hanging",
            name -> new ValueStateMachine<Long, Long, Long>(0L, Codec.int64(), (state, command) -> {
                new Semaphore(0).acquireUninterruptibly();
                return new ValueStateMachine.Next<>(state, command);
            }),
            Codec.int64(),
            Codec.int64());

    /** Runs the host, which holds a lock itself. */
    public static void main(String[] arguments) throws Exception {
        RaftHost host = new Hosts(Path.of(arguments[0])).add(builder -> builder.shards("hanging", HANGING, SHARDS));
        Hold hold = Store.builder().leaseTtl(TTL).on(host).lock("inside").acquire();
        System.out.println(MemberProcess.LISTENS + host.raftAddress());
        var unusedEnd = hold.lost().thenRun(() -> Runtime.getRuntime().halt(1));
        var unused = System.in.read();
        Runtime.getRuntime().halt(0);
    }

    /** Floods the shards from a process of its own, whose garbage collections pause no holder. It ends with its input. */
    static final class Flooder {
        public static void main(String[] arguments) throws Exception {
            Shards<Long, Long> shards = HostClient.builder()
                    .addresses(arguments[0])
                    .requestTimeout(Hosts.PATIENCE)
                    .open()
                    .shards("hanging", HANGING);
            Thread flood = new Thread(() -> {
                Semaphore open = new Semaphore(13_000);
                for (long key = 0; ; key++) {
                    open.acquireUninterruptibly();
                    var unused = shards.of(key)
                            .propose(key, Duration.ofSeconds(1))
                            .whenComplete((result, failure) -> open.release());
                }
            });
            flood.setUncaughtExceptionHandler((thread, thrown) -> {
                thrown.printStackTrace();
                Runtime.getRuntime().halt(1);
            });
            flood.start();
            System.out.println(MemberProcess.LISTENS + "no address");
            var unused = System.in.read();
            Runtime.getRuntime().halt(0);
        }
    }

    @Test
    void holdsInsideAndOutsideOfTheHostLast(@TempDir Path directory) throws Exception {
        try (MemberProcess host = MemberProcess.start("-Xmx512m", HungShardsLongTest.class, directory.toString());
                Store store = Store.builder().leaseTtl(TTL).connect(client -> client.addresses(host.address()))) {
            Hold outside = store.lock("outside").acquire();
            List<CompletableFuture<Hold>> waiters = IntStream.range(0, 200)
                    .mapToObj(i -> store.lock(i % 2 == 0 ? "inside" : "outside").acquireAsync())
                    .toList();
            try (MemberProcess flooder = MemberProcess.start("-Xmx512m", Flooder.class, host.address())) {
                CompletableFuture.anyOf(
                                expiry(store, TTL.multipliedBy(2)),
                                host.process().onExit())
                        .get();
                assertThat(flooder.process().isAlive())
                        .as("the flood has lasted")
                        .isTrue();
            }

            assertThat(host.process().isAlive()).as("the host has its hold").isTrue();
            assertThat(outside.isValid()).as("the client has its hold").isTrue();
            assertThat(waiters).noneMatch(CompletableFuture::isDone);
        }
    }

    /** Completes when a new key with this TTL has expired. */
    private static CompletableFuture<?> expiry(Store store, Duration ttl) {
        long lease = store.keys().grant(ttl).join().id();
        long revision = store.keys()
                .txn(Op.all(Op.put("flood", "").withLease(lease)))
                .join()
                .revision();
        CompletableFuture<List<Event>> expired = new CompletableFuture<>();
        Watch watch = store.keys().watch(Span.of("flood"), revision + 1, expired::complete);
        return expired.thenRun(watch::close);
    }
}
