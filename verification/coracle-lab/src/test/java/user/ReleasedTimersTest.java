package user;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityHost;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.lab.integration.Till;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.testsupport.Await;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A timer of 68db01a5 gives its tasks the same idempotency keys as in that release, so a restore repeats no payment. */
@Tag("slow")
@NeedsReleases
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored host listens on 127.91.3.1")
class ReleasedTimersTest {
    private static final Instant DUE = Instant.parse("2100-01-01T00:01:00Z");

    @ParameterizedTest
    @ValueSource(strings = {"host", "restored"})
    void pendingTimersFireWithTheSameKeys(String directory, @TempDir Path folder) throws Exception {
        StoredData data = StoredData.unpack("timers", "127.91.3.1:21001", folder);
        if (directory.equals("restored")) {
            try (InputStream backup = Files.newInputStream(folder.resolve("host.backup"))) {
                StoppedHost.restore(
                        folder.resolve(directory),
                        StoppedHost.Source.host(backup).publishing());
            }
        }
        Map<String, String> observed = new ConcurrentHashMap<>();
        RaftHostBuilder builder = Bookings.PLANS.addTo(data.host(directory), 2);
        for (var task : List.of(Bookings.CHARGE, Bookings.MAIL)) {
            EntityHost.of(builder).handler(task, (bill, attempt) -> {
                String name = "task." + attempt.entityKey() + "." + attempt.name();
                observed.put(name.replace("ö", "oe"), attempt.idempotencyKey());
                return null;
            });
        }

        long aheadMillis = DUE.toEpochMilli() - System.currentTimeMillis();
        try (RaftHost host = FrameworkAccess.get().start(builder, Till.world(aheadMillis))) {
            Await.until(
                    "all tasks have run",
                    () -> observed.size() == data.expected().size() - 1);
            Entities<Bookings.Plan> plans = Entities.of(host, Bookings.PLANS);
            List<Long> renewals = Stream.of("ann", "bob", "dan", "zwölf")
                    .map(key -> plans.of(key).find().join().orElseThrow().renewals())
                    .toList();
            observed.put("renewals", renewals.toString());
        }
        assertThat(observed).isEqualTo(data.expected());
    }
}
