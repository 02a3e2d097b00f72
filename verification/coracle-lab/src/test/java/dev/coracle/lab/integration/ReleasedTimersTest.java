package dev.coracle.lab.integration;

import static dev.coracle.lab.integration.TillParticipant.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StoppedHost;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Task;
import dev.coracle.entities.TaskHandler;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The timers that 68db01a5 stored give their tasks the idempotency keys that they got there. */
@Tag("slow")
@Timeout(120)
@NeedsReleases
@EnabledOnOs(value = OS.LINUX, disabledReason = "the stored host listens on 127.91.3.1")
class ReleasedTimersTest {
    private record Plan(long renewals) {}

    private record Bill(long cents) {}

    private sealed interface Request {}

    private record Schedule(String timer, Instant due) implements Request, Command<Plan, Void> {
        @Override
        public Void run(Entity<Plan> plan) {
            throw new AssertionError("only the release has run this command");
        }
    }

    private record Renew(String timer) implements Request, Command<Plan, Void> {
        @Override
        public Void run(Entity<Plan> plan) {
            plan.start(timer + "-payment", CHARGE, new Bill(900));
            plan.start(timer + "-bö", MAIL, new Bill(900));
            return null;
        }
    }

    private static final Task<Plan, Bill> CHARGE = Task.of("charge", Bill.class);
    private static final Task<Plan, Bill> MAIL = Task.of("mail", Bill.class);
    private static final EntityType<Plan> PLANS =
            EntityType.of("plans", Plan.class, Request.class).task(CHARGE).task(MAIL);
    private static final String ADDRESS = "127.91.3.1:21001";
    private static final long DUE_MILLIS = Instant.parse("2100-01-01T00:01:00Z").toEpochMilli();

    @TempDir
    Path folder;

    private Map<String, String> expected;
    private final Map<String, String> keys = new ConcurrentHashMap<>();

    @BeforeEach
    void unpack() throws Exception {
        expected = Released.unpack(Released.file(""), "68db01a5-timers", folder);
        expected.remove("renewals");
    }

    @Test
    void inARestoredBackup() throws Exception {
        try (InputStream backup = Files.newInputStream(folder.resolve("host.backup"))) {
            StoppedHost.restore(
                    folder.resolve("restored"), StoppedHost.Source.host(backup).publishing());
        }
        fireTimers("restored");
    }

    @Test
    void atLevel11AndAfterAnExport() throws Exception {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (RaftHost host = start("host", 0);
                HostClient client = connect(host)) {
            client.require(11, 0).join();
            Await.until("the shards have followed the hosts to level 11", () -> {
                file.reset();
                EntityTransfer.of(client).exportTo("plans", file, items -> {});
                return file.toString(UTF_8).contains("\"cause\"");
            });
        }
        fireTimers("host");

        try (RaftHost host = start("imported", 0);
                HostClient client = connect(host)) {
            EntityTransfer.of(client)
                    .importFrom("plans", new ByteArrayInputStream(file.toByteArray()), true, items -> {});
        }
        fireTimers("imported");
    }

    @SuppressWarnings("try") // The host only has to run.
    private void fireTimers(String directory) throws Exception {
        keys.clear();
        try (var unused = start(directory, DUE_MILLIS - System.currentTimeMillis())) {
            Await.until("all tasks have run", () -> keys.size() == expected.size());
        }
        assertThat(keys).isEqualTo(expected);
    }

    private RaftHost start(String directory, long aheadMillis) throws Exception {
        RaftHostBuilder builder = PLANS.addTo(RaftHost.builder(), 2)
                .raftAddress(ADDRESS)
                .dataDirectory(folder.resolve(directory))
                .clusterName("released")
                .applicationVersion(1)
                .tickInterval(Duration.ofMillis(50))
                .segmentBytes(64 << 10);
        TaskHandler<Plan, Bill> handler = (bill, attempt) -> {
            keys.put(
                    ("task." + attempt.entityKey() + "." + attempt.name()).replace("ö", "oe"),
                    attempt.idempotencyKey());
            return null;
        };
        EntityHost.of(builder).handler(CHARGE, handler).handler(MAIL, handler);
        return FrameworkAccess.get().start(builder, Till.world(aheadMillis));
    }

    private static HostClient connect(RaftHost host) {
        host.awaitLeaders(PATIENCE).join();
        return HostClient.builder().addresses(ADDRESS).requestTimeout(PATIENCE).open();
    }
}
