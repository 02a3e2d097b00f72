package dev.coracle.examples.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.FileDisk;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import dev.coracle.transport.http.HttpTransport;
import dev.coracle.transport.http.HttpTransportConfig;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ReadyLoopTest {
    private final Map<Long, String> addresses =
            Map.of(1L, "http://" + Ports.address(), 2L, "http://" + Ports.address(), 3L, "http://" + Ports.address());
    private final Map<Long, Member> running = new HashMap<>();

    @TempDir
    Path folder;

    private record Member(
            ReadyLoop loop, FutureTask<?> run, WalLogStore log, FileSnapshotStore snapshots, HttpTransport transport) {}

    @AfterEach
    void stopAll() throws Exception {
        for (long id : List.copyOf(running.keySet())) {
            stop(id);
        }
    }

    @Test
    void aMemberCatchesUpFromASnapshotAndAllRecoverAfterARestart() throws Exception {
        start(1);
        start(2);
        start(3);
        putKeys(3, 20);
        stop(3);
        for (int keys = 100; keys <= 400; keys += 100) {
            putKeys(1, keys);
            awaitKeys(2, keys);
        }
        putKeys(2, 421);

        // The others have compacted their logs, so only a snapshot has the first keys that member 3 lacks.
        start(3);
        awaitKeys(3, 421);
        assertThat(running.get(3L).snapshots().list(0)).isNotEmpty();
        putKeys(3, 430);

        // Without a leader, each member has only its own snapshot and log.
        awaitKeys(1, 430);
        awaitKeys(2, 430);
        stopAll();
        for (long id = 1; id <= 3; id++) {
            start(id);
            awaitKeys(id, 430);
            stop(id);
        }

        start(2);
        start(3);
        putKeys(3, 440);
        awaitKeys(2, 440);
    }

    private void putKeys(long id, int count) {
        Await.until("member " + id + " has written " + count + " keys", () -> {
            List<Integer> missing = missingKeys(id, count);
            for (int key : missing) {
                running.get(id).loop().put("key " + key, "value " + key);
            }
            return missing.isEmpty();
        });
    }

    private void awaitKeys(long id, int count) {
        Await.untilAsserted(() -> assertThat(missingKeys(id, count)).isEmpty());
    }

    private List<Integer> missingKeys(long id, int count) {
        Member member = running.get(id);
        return IntStream.range(0, count)
                .filter(key -> !("value " + key).equals(member.loop().get("key " + key)))
                .boxed()
                .toList();
    }

    private void start(long id) throws Exception {
        FileDisk disk = new FileDisk();
        FileSnapshotStore snapshots = FileSnapshotStore.open(disk, folder.resolve("snapshots-" + id), 0);
        WalLogStore log = WalLogStore.open(disk, folder.resolve("log-" + id), snapshots, WalOptions.DEFAULTS);
        HttpTransport transport = HttpTransport.bind(HttpTransportConfig.builder()
                .id(id)
                .clusterId(0x1000)
                .listenAddress(addresses.get(id))
                .snapshots(snapshots)
                .clock(InstantSource.system())
                .build());
        ReadyLoop loop = new ReadyLoop(id, addresses, log, snapshots, transport);
        FutureTask<?> run = new FutureTask<>(() -> {
            loop.run();
            return null;
        });
        new Thread(run, "loop-" + id).start();
        running.put(id, new Member(loop, run, log, snapshots, transport));
    }

    private void stop(long id) throws Exception {
        Member member = running.remove(id);
        member.loop().stop();
        try {
            member.run().get();
        } finally {
            member.transport().close();
            member.log().close();
        }
    }
}
