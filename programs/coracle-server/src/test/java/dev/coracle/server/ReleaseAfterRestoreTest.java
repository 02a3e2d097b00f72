package dev.coracle.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.commands.ClusterCommand;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Task;
import dev.coracle.testsupport.Await;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Restores pending tasks with the command line, and releases them. */
@Tag("slow")
class ReleaseAfterRestoreTest {
    private static final Task<Order, Long> CHARGE = Task.of("charge", Long.class);
    private static final EntityType<Order> ORDERS =
            EntityType.of("orders", Order.class, Request.class).task(CHARGE);

    record Order(long cents) {}

    sealed interface Request {}

    record Pay(long cents) implements Request, Command<Order, Void> {
        @Override
        public Void run(Entity<Order> order) {
            order.create(new Order(cents));
            order.start("payment", CHARGE, cents);
            return null;
        }
    }

    private final List<Long> charges = new CopyOnWriteArrayList<>();

    @TempDir
    Path root;

    @Test
    void tasksWaitForTheReleaseAndACopyForItsName() throws Exception {
        Path backup = backUpWithCopy(false);
        assertThat(run("restore", backup, "--data-dir", root.resolve("restored")))
                .contains("no tasks run until you run `cluster effects --release`");
        try (RaftHost host = start("restored", true)) {
            String at = "--at=" + host.raftAddress();
            assertThat(run("effects", at)).contains("events and tasks wait for --release", "orders/0: tasks: 2");
            assertThat(host.statusOfAll().join().toString())
                    .containsOnlyOnce("tasks are waiting (2), because this group was restored or recovered");
            assertThat(charges).isEmpty();

            assertThat(run("effects", "--release", at))
                    .contains(
                            "orders/0: released; 2 tasks will start",
                            "monday: not released, because it is a copy",
                            "in all groups, 2 tasks will start");
            awaitTasks(host, "orders/0");
            assertThat(status(host, "monday").copyHeld()).isTrue();
            assertThat(charges).containsExactlyInAnyOrder(1L, 2L);
            assertThat(run("effects", "--release", at)).doesNotContain("will start");

            assertThat(run("effects", "--release", "--group=monday", at))
                    .contains("monday: released; 2 tasks will start");
            awaitTasks(host, "monday");
            assertThat(charges).hasSize(4);
        }
    }

    @ParameterizedTest(name = "from a snapshot: {0}")
    @ValueSource(booleans = {false, true})
    void publishActivatesACopyInTheBackupOnlyByItsName(boolean fromSnapshot) throws Exception {
        Path backup = backUpWithCopy(fromSnapshot);
        assertThat(run("restore", backup, "--publish", "--data-dir", root.resolve("restored")))
                .contains("may repeat payments");
        try (RaftHost host = start("restored", true)) {
            String at = "--at=" + host.raftAddress();
            awaitTasks(host, "orders/0");
            assertThat(status(host, "monday").copyHeld()).isTrue();

            assertThat(run("restore-groups", backup, "--replace", "--yes", "--publish", at))
                    .contains(
                            "orders/0: released; 2 tasks will start", "monday: not released", "in all groups, 2 tasks");
            awaitTasks(host, "orders/0");
            assertThat(status(host, "monday").copyHeld()).isTrue();
            assertThat(charges).hasSize(4);

            assertThat(run("restore-groups", backup, "--replace", "--yes", "--publish", "--group=monday", at))
                    .contains("monday: released; 2 tasks will start");
            awaitTasks(host, "monday");
            assertThat(charges).hasSize(6);
        }
    }

    /** Backs up a shard with two pending tasks, and an inactive copy of that shard. */
    private Path backUpWithCopy(boolean takesSnapshots) throws Exception {
        try (RaftHost host = start("original", false)) {
            String at = "--at=" + host.raftAddress();
            for (long cents : List.of(1L, 2L)) {
                Entities.of(host, ORDERS)
                        .of("order" + cents)
                        .call(new Pay(cents))
                        .join();
            }
            run("backup", root.resolve("first"), at);
            assertThat(run("restore-groups", root.resolve("first"), "--group=orders/0", "--as=monday", at))
                    .contains("`cluster effects --release --group monday`");
            // An operator's request waits until the copy has logged its new identity.
            host.replica("monday")
                    .orElseThrow()
                    .effects()
                    .dropEvents("none", EffectId.NONE)
                    .join();
            if (takesSnapshots) {
                host.replica("monday").orElseThrow().snapshot().join();
            }
            run("backup", root.resolve("second"), at);
            return root.resolve("second");
        }
    }

    private RaftHost start(String directory, boolean hasHandler) throws Exception {
        RaftHostBuilder builder = ORDERS.addTo(RaftHost.builder(), 1);
        if (hasHandler) {
            EntityHost.of(builder).handler(CHARGE, (cents, attempt) -> {
                charges.add(cents);
                return null;
            });
        }
        return builder.raftAddress("127.0.0.1:0")
                .dataDirectory(root.resolve(directory))
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(60))
                .start();
    }

    private static EffectsStatus status(RaftHost host, String group) {
        try (HostClient client =
                HostClient.builder().addresses(host.raftAddress()).open()) {
            return client.effects(group).status().join();
        }
    }

    private static void awaitTasks(RaftHost host, String group) {
        Await.until("the tasks of " + group, () -> status(host, group).tasks() == 0);
    }

    private static String run(Object... arguments) {
        StringWriter text = new StringWriter();
        int status = new CommandLine(new ClusterCommand())
                .setOut(new PrintWriter(text))
                .setErr(new PrintWriter(text))
                .execute(Stream.of(arguments).map(String::valueOf).toArray(String[]::new));
        assertThat(status).as(text.toString()).isZero();
        return text.toString();
    }
}
