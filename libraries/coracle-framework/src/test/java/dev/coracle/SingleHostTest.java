package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static dev.coracle.Hosts.SUM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.coracle.Hosts.Sum;
import dev.coracle.testsupport.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The API and the starts of a host that is alone in its cluster. */
@Timeout(90)
@Tag("slow")
class SingleHostTest {
    private Hosts hosts;

    @BeforeEach
    void create(@TempDir Path directory) {
        hosts = new Hosts(directory);
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private RaftHost restart(UnaryOperator<RaftHostBuilder> groups) throws Exception {
        hosts.close();
        return hosts.start(1, groups.apply(hosts.alone(1)));
    }

    @Test
    void theBuilderRefusesInvalidDeclarations() {
        RaftHostBuilder builder = hosts.alone(1).shards("carts", SUM, 255).group("orders", SUM);

        assertThatThrownBy(() -> builder.group("carts/1", SUM)).hasMessageContaining("group: \"carts/1\" must have");
        assertThatThrownBy(() -> builder.group("carts", SUM)).hasMessageContaining("declared twice");
        assertThatThrownBy(() -> builder.group("more", SUM)).hasMessageContaining("257 groups");
        assertThatThrownBy(() -> builder.shards("none", SUM, 0)).hasMessageContaining("must be from 1 to 2048");
        assertThatThrownBy(() -> builder.id(1L << 32).start()).hasMessageContaining("at most 4294967295");
        assertThatThrownBy(() -> SUM.maxEntryBytes(0)).hasMessageContaining("maxEntryBytes: 0");
        assertThatThrownBy(() -> RaftHost.builder().start()).hasMessageStartingWith("dataDirectory: is missing");
    }

    @Test
    void aKeysShardIsItsCrc32cModuloTheirNumber() {
        Shards<Long, Long> shards = new Shards<>("carts", 251, group -> null);

        // The check value of CRC32C, which is negative as an int.
        assertThat(shards.indexOf("123456789")).isEqualTo(0xe3069283L % 251);
        assertThat(shards.indexOf("\u00e4")).isEqualTo(shards.indexOf(new byte[] {(byte) 0xc3, (byte) 0xa4}));
        assertThat(shards.indexOf(0x0102L)).isEqualTo(shards.indexOf(new byte[] {0, 0, 0, 0, 0, 0, 1, 2}));
        assertThat(shards.groupName(250)).isEqualTo("carts/250");
    }

    @Test
    void wrongNamesAndDeclarationsAreRefusedAndLoseNothing() throws Exception {
        GroupType<Long, Long, Sum> other = GroupType.of("other", group -> new Sum(), Codec.int64(), Codec.int64());
        RaftHost host = restart(builder -> builder.shards("carts", SUM, 2));
        host.shards("carts", SUM).of("alice").propose(5L).join();

        assertThatThrownBy(() -> host.client("carts/2", SUM)).hasMessageContaining("[carts/0 to carts/1]");
        assertThatThrownBy(() -> host.shards("orders", SUM)).hasMessageContaining("not declared");
        assertThatThrownBy(() -> host.replica("carts/0", other)).hasMessageContaining("which is \"sum\"");
        assertThat(host.status("orders")).isEmpty();
        assertContradiction(builder -> builder.shards("carts", SUM, 3), "a set of 2 shards");
        assertContradiction(builder -> builder.shards("carts", other, 2), "has the type \"sum\"");
        assertContradiction(builder -> builder.shards("carts", SUM.kind(ClusterKind.STORE), 2), "a store");
        assertContradiction(builder -> builder.shards("more", SUM, 255), "at most 256");
        RaftHost withoutType = restart(builder -> builder.group("orders", other));
        assertThat(Hosts.awaitStop(withoutType, "carts/0")).contains("no type \"sum\"");
        assertThat(withoutType.status().stopped()).isEqualTo(2);
        try (HostClient client =
                HostClient.builder().addresses(withoutType.raftAddress()).open()) {
            RaftClient<Long, Long> cart = client.client("carts/0", SUM);
            Await.until(
                    "the client names the missing type",
                    () -> cart.propose(1L, Duration.ofMillis(200))
                            .handle((sum, failure) -> failure.getMessage().contains("lacks the type \"sum\""))
                            .join());
        }

        assertThat(restart(builder -> builder.shards("carts", SUM, 2))
                        .shards("carts", SUM)
                        .of("alice")
                        .query(0L)
                        .join())
                .isEqualTo(5);
    }

    private void assertContradiction(UnaryOperator<RaftHostBuilder> groups, String text) {
        assertThatThrownBy(() -> restart(groups))
                .isInstanceOfSatisfying(
                        StartException.class, e -> assertThat(e.kind()).isEqualTo(StartException.Kind.CONTRADICTION))
                .hasMessageContaining(text);
    }

    record Before(long amount, String note) {}

    record After(String note, long amount) {}

    private static <C> GroupType<C, Long, StateMachine<C, Long>> ignoring(Class<C> commands) {
        return GroupType.of(
                "notes",
                group -> new ValueStateMachine<C, Long, Long>(
                        0L, Codec.int64(), (value, command) -> new ValueStateMachine.Next<>(value, value)),
                Codec.records(commands),
                Codec.int64());
    }

    @Test
    void changedRecordsOfATypeAreRefused() throws Exception {
        restart(builder -> builder.group("notes", ignoring(Before.class)));

        assertContradiction(builder -> builder.group("notes", ignoring(After.class)), "would be misread");
    }

    @Test
    void hostsAndSingleMembersRefuseEachOther() throws Exception {
        restart(builder -> builder);
        assertThat(Files.readString(hosts.directory(1).resolve("cluster"))).contains("format=9", "lowest-level=11");
        try (Raft<Long, Long, Sum> single = single(2).start()) {
            assertThatThrownBy(() -> hosts.alone(3).join(single.raftAddress()).start())
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("RaftHost");
            assertThatThrownBy(() -> single(4).join(hosts.address(1)).start())
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("RaftHost");
        }
        hosts.close();

        assertThatThrownBy(() -> hosts.alone(2).start()).hasMessageContaining("the cluster there runs an application");
        assertThatThrownBy(() -> single(1).start()).hasMessageContaining("the cluster there runs a RaftHost");
        assertThatThrownBy(() -> StoppedMember.open(hosts.directory(1))).hasMessageContaining("is a RaftHost");
    }

    private RaftBuilder<Long, Long, Sum> single(int number) {
        return Raft.builder(new Sum(), Codec.int64(), Codec.int64())
                .raftAddress(hosts.address(number))
                .dataDirectory(hosts.directory(number))
                .segmentBytes(1 << 20);
    }

    /** Under its old id it would vote again, and lack what it has acknowledged. */
    @Test
    void aHostWhoseJournalWasEmptiedIsRefused(@TempDir Path directory) throws Exception {
        UnaryOperator<RaftHostBuilder> sum =
                builder -> builder.dataDirectory(directory).group("sum", SUM);
        restart(sum).client("sum", SUM).propose(42L).join();
        hosts.close();
        try (Stream<Path> files = Files.walk(directory.resolve("log"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Files.delete(file);
            }
        }

        assertThatThrownBy(() -> restart(sum))
                .hasMessageContaining("the log in " + directory.resolve("log") + " is missing");
    }

    @Test
    void aClosedReplicaStaysDownUntilItIsRestarted() throws Exception {
        List<String> stops = new CopyOnWriteArrayList<>();
        RaftHost host = restart(builder -> builder.group("orders", SUM.listener(group -> new RaftListener() {
            @Override
            public void onStopped(StopReason reason) {
                stops.add(group + " " + reason.kind());
            }
        })));
        ClientSession<Long, Long> session =
                host.client("orders", SUM).openSession().join();
        session.propose(3L).join();
        Raft<Long, Long, Sum> replica = host.replica("orders", SUM).orElseThrow();
        for (CompletableFuture<?> change : List.of(replica.leave(), replica.remove(2))) {
            assertThatThrownBy(change::join).hasMessageContaining("follow its hosts");
        }

        replica.close();

        assertThat(host.replica("orders", SUM)).isEmpty();
        assertThatThrownBy(() -> session.propose(0L, Duration.ofMillis(20)).join())
                .hasMessageContaining("\"orders\" on this host has stopped: it was closed");
        Await.until("the listener hears of the stop", () -> stops.equals(List.of("orders CLOSED")));
        host.restart("orders").join();
        assertThat(session.propose(4L).join()).isEqualTo(7);
    }

    @Test
    void aMachineThatThrowsStopsItsReplicaAloneAndItsEntryCanBeSkipped() throws Exception {
        GroupType<Long, Long, Sum> fragile = GroupType.of(
                "sum",
                group -> new Sum() {
                    @Override
                    public Long apply(Long command) {
                        return super.apply(12 / command);
                    }
                },
                Codec.int64(),
                Codec.int64());
        RaftHost host = restart(builder -> builder.shards("carts", fragile, 2));

        assertThatThrownBy(() -> host.client("carts/0", SUM).propose(0L).join())
                .hasCauseInstanceOf(RaftException.class);

        String reason = Hosts.awaitStop(host, "carts/0");
        assertThat(reason).contains("by zero");
        assertThat(host.client("carts/1", SUM).propose(4L).join()).isEqualTo(3);
        String entry = reason.replaceAll("(?s).*set to \"([^\"]+)\".*", "$1");
        RaftHost skipping =
                restart(builder -> builder.shards("carts", fragile, 2).skipEntry(entry));
        assertThat(skipping.client("carts/0", SUM).propose(6L).join()).isEqualTo(2);
        assertThat(skipping.client("carts/1", SUM).query(0L).join()).isEqualTo(3);
    }

    @Test
    void aQueryGetsTheCallersTimeAndNotThatOfOneTry() throws Exception {
        GroupType<Long, Long, Sum> patient = GroupType.of(
                "patient",
                group -> new Sum() {
                    @Override
                    public CompletableFuture<Long> queryAsync(Long question, Duration patience) {
                        return CompletableFuture.completedFuture(patience.toMinutes());
                    }
                },
                Codec.int64(),
                Codec.int64());
        RaftHost host = restart(builder -> builder.group("orders", patient));

        assertThat(host.client("orders", patient)
                        .poll(0L, Duration.ofMinutes(50))
                        .join())
                .isGreaterThan(30);
    }

    @Test
    void applyMayNotWaitForAnotherGroup() throws Exception {
        GroupType<Long, Long, Sum> waiting = GroupType.of(
                "waiting",
                group -> new Sum() {
                    @Override
                    public Long apply(Long command) {
                        return hosts.get(1)
                                .client("orders", SUM)
                                .propose(command)
                                .join();
                    }
                },
                Codec.int64(),
                Codec.int64());
        RaftHost host = restart(builder -> builder.group("orders", SUM).group("waiting", waiting));

        assertThatThrownBy(() -> host.client("waiting", waiting).propose(1L).join())
                .hasCauseInstanceOf(RaftException.class);

        assertThat(Hosts.awaitStop(host, "waiting")).contains("apply must not wait");
    }

    @Test
    @Tag("long")
    void aReplicaWithoutItsFilesDoesNotReturnEmpty() throws Exception {
        UnaryOperator<RaftHostBuilder> groups =
                builder -> builder.segmentBytes(16 << 10).shards("carts", SUM, 2);
        RaftHost host = restart(groups);
        host.client("carts/1", SUM).propose(5L).join();
        // More than the journal holds, so that some entries are only in the group's own files.
        for (int round = 0; round < 20; round++) {
            Stream.generate(() -> host.client("carts/0", SUM).propose(1L))
                    .limit(100)
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        hosts.close();
        Path files = Inspector.groupDirectories(hosts.directory(1)).get("carts/0");
        Path moved = Files.move(files, hosts.directory(2));

        RaftHost damaged = restart(groups);

        assertThat(Hosts.awaitStop(damaged, "carts/0")).contains(files.toString());
        assertThatThrownBy(() -> damaged.restart("carts/0").join()).hasMessageContaining(files.toString());
        assertThat(damaged.client("carts/1", SUM).query(0L).join()).isEqualTo(5);
        Files.move(moved, files);
        assertThat(restart(groups).client("carts/0", SUM).query(0L).join()).isEqualTo(2_000);
    }

    @Test
    void groupsWriteNoLinesOfLevelInfo() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger("dev.coracle");
        Level level = logger.getLevel();
        ListAppender<ILoggingEvent> heard = new ListAppender<>();
        heard.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(heard);
        try {
            restart(builder -> builder.shards("carts", SUM, 32))
                    .awaitLeaders(PATIENCE)
                    .join();
            hosts.close();
        } finally {
            logger.detachAppender(heard);
            logger.setLevel(level);
        }

        assertThat(heard.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .contains(
                        "member 1 stops: it was closed", "shards \"carts\": created with the type \"sum\" as declared")
                .hasSizeLessThan(32);
    }
}
