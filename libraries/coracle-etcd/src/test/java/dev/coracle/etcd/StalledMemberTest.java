package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.store.Hold;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import dev.coracle.store.internal.access.StoreAccess;
import dev.coracle.testsupport.Await;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A follower whose disk hangs still forwards renewals, but applies nothing. */
@Tag("slow")
@Timeout(120)
class StalledMemberTest {
    private static final String BEHIND = "UNAVAILABLE: this member is lagging behind its leader; use another member";

    private volatile CompletableFuture<Boolean> syncs = CompletableFuture.completedFuture(true);

    private <T> T withHangingSyncs(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals("sync")) {
                        syncs.join();
                    }
                    try {
                        Object result = method.invoke(real, arguments);
                        return result instanceof DiskFile file ? withHangingSyncs(DiskFile.class, file) : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    @Test
    void sendsClientsAwayThatWouldNeverSeeTheirTurn(@TempDir Path folder) throws Exception {
        World real = World.real();
        World world = new World(
                real.clock(),
                withHangingSyncs(Disk.class, real.disk()),
                real.random(),
                real.threads(),
                real.networks());
        try (Store leader = Members.found();
                Store stalled = StoreAccess.inWorld(Store.builder(), world)
                        .requestTimeout(Members.PATIENT)
                        .start(member -> member.raftAddress("127.0.0.1:0")
                                .dataDirectory(folder)
                                .segmentBytes(64 << 10)
                                .learner(true)
                                .join(leader.member().orElseThrow().raftAddress()));
                EtcdServer server = EtcdServer.builder(Members.ANY_PORT)
                        .tick(Duration.ofMillis(100))
                        .start(stalled);
                RawClient client = new RawClient(server)) {
            Hold hold = leader.lock("busy").acquire();
            long lease = client.call(RawClient.GRANT, 1, 600).number(2);
            RawClient.Exchange watch = client.open(RawClient.WATCH).send(1, Fields.of(1, "quiet"));
            watch.next();
            RawClient.Exchange waiter = client.begin(RawClient.LOCK, 1, "busy", 2, lease);
            Await.until(
                    () -> client.call(RawClient.RANGE, 1, "busy/", 2, "busy0").number(4) == 2);

            syncs = new CompletableFuture<>();
            try {
                leader.keys().put(Op.put("k", "")).join();
                hold.close();
                assertThat(watch.end()).isEqualTo(BEHIND);
                assertThat(waiter.end()).isEqualTo(BEHIND);
                assertThat(client.failure(RawClient.KEEP_ALIVE, 1, lease)).isEqualTo(BEHIND);
                leader.lock("busy").acquire().close();
            } finally {
                syncs.complete(true);
            }
            Await.until(() -> client.failure(RawClient.KEEP_ALIVE, 1, lease).equals(RawClient.OK));
        }
    }
}
