package dev.coracle;

import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.effects.Effects;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.Publisher;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Messages between the groups of real hosts. The simulation has them under faults. */
@Timeout(90)
@Tag("slow")
class MessagesTest {
    @TempDir
    Path directory;

    private Hosts hosts;

    @BeforeEach
    void open() {
        hosts = new Hosts(directory);
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private RaftHost start(int number, UnaryOperator<RaftHostBuilder> more) throws Exception {
        return hosts.start(
                number, more.apply(hosts.alone(number).group("a", Scripted.TYPE).group("b", Scripted.TYPE)));
    }

    private static List<String> applied(RaftHost host, String group) {
        return host.replica(group, Scripted.TYPE)
                .orElseThrow()
                .read(machine -> List.copyOf(machine.applied))
                .join();
    }

    private static EffectsControl effects(RaftHost host, String group) {
        return host.replica(group).orElseThrow().effects();
    }

    private static void awaitProblem(RaftHost host, String group, String words) {
        until(
                words,
                () -> effects(host, group).status().join().backlogs().stream()
                        .anyMatch(backlog -> backlog.problem().contains(words)));
    }

    private static void send(RaftHost host, String group, String command) {
        host.client(group, Scripted.TYPE).propose(command).join();
    }

    @Test
    void aMessageReachesTheShardOfItsKey() throws Exception {
        RaftHost host = start(1, builder -> builder.shards("s", Scripted.TYPE, 5));
        Shards<String, Long> shards = host.shards("s", Scripted.TYPE);

        for (String key : List.of("ann", "bob", "céline", "dan")) {
            send(host, "a", "send s " + key + " for " + key);
            until(key, () -> shards.of(key).query("for " + key).join() == 1);
        }
    }

    @Test
    void aBacklogOfMessagesExceedsTheRecipientsLimitOnlyALittle() throws Exception {
        RaftHost host = start(1, builder -> builder.group("small", Scripted.TYPE.maxEffectBytes(400_000)));
        send(host, "a", ("send small - emit " + "x".repeat(2_000) + ";").repeat(400));
        awaitProblem(host, "a", "the group is full");
        assertThat(effects(host, "small").status().join().usage().get(0).usedBytes())
                .isBetween(400_000L, 520_000L);
    }

    @Test
    void eachKindOfRefusalReturnsTheMessageOnce() throws Exception {
        GroupType<String, Long, Scripted> picky = Scripted.TYPE
                .maxEntryBytes(100)
                .commandCheck(command -> {
                    if (command.equals("unchecked")) {
                        throw new CommandRefusedException("not checked");
                    }
                });
        RaftHost host = hosts.start(
                1,
                hosts.alone(1).group("a", Scripted.TYPE).group("sum", Hosts.SUM).shards("s", Scripted.TYPE, 2));
        RaftHost strict = hosts.start(2, hosts.alone(2).group("a", picky));

        send(
                host,
                "a",
                "send s k refuse;send s - hello;send sum - 1;send s k " + "x".repeat(Effects.MAX_MESSAGE_BYTES + 1));
        send(strict, "a", "send a - unchecked;send a - fine");

        until(
                "the returns",
                () -> applied(host, "a").size() == 5 && applied(strict, "a").size() == 3);
        assertThat(applied(host, "a").subList(1, 5))
                .containsExactlyInAnyOrder(
                        "returned by s: not after 0",
                        "returned by s: recipient: \"s\" is a set of shards, choose one with of(key)",
                        "returned by sum: type: \"scripted\" is not the type of \"sum\", which is \"sum\"",
                        "returned by s: message: 65537 bytes, must not exceed 65536");
        assertThat(applied(strict, "a")).endsWith("fine", "returned by a: not checked");
        assertThat(effects(host, "a").status().join().returned()).isEqualTo(4);
        assertThat(effects(host, "a").status().join().droppedMessages()).isZero();

        send(host, "a", "send s k drop");
        until("the drop", () -> effects(host, "a").status().join().droppedMessages() == 1);
    }

    @Test
    void messagesWaitForAGroupThatDoesNotExistYet() throws Exception {
        RaftHost host = start(1, builder -> builder);
        send(host, "a", "send later - one;send later - two");
        awaitProblem(host, "a", "the hosts have no such group");
        host.close();

        RaftHost grown = start(1, builder -> builder.group("later", Scripted.TYPE));

        until("both", () -> applied(grown, "later").equals(List.of("one", "two")));
    }

    @Test
    void groupsFromDifferentMomentsWaitUntilTheGapIsAccepted() throws Exception {
        RaftHost host = start(1, builder -> builder);
        send(host, "a", "send b - one");
        until("one", () -> applied(host, "b").size() == 1);
        ByteArrayOutputStream early = new ByteArrayOutputStream();
        host.backup(List.of("b"), early);
        send(host, "a", "send b - lost");
        until(
                "the acknowledgement",
                () -> effects(host, "a").status().join().backlogs().isEmpty());
        ByteArrayOutputStream late = new ByteArrayOutputStream();
        host.backup(List.of("a"), late);
        assertThatThrownBy(() -> effects(host, "a").acceptGap("b").join()).hasMessageContaining("no gap");
        StoppedHost.restore(hosts.directory(2), source(early), source(late));

        RaftHost restored = start(2, builder -> builder);
        send(restored, "a", "send b - three");
        awaitProblem(restored, "a", "different points in time");
        assertThat(applied(restored, "b")).containsExactly("one");
        try (HostClient console =
                HostClient.builder().addresses(restored.raftAddress()).open()) {
            console.effects("a").acceptGap("b").join();
        }

        until("three", () -> applied(restored, "b").equals(List.of("one", "three")));
    }

    private static StoppedHost.Source source(ByteArrayOutputStream backup) {
        return StoppedHost.Source.host(new ByteArrayInputStream(backup.toByteArray()));
    }

    @Test
    void aCopyUnderAnotherNameHasItsOwnIdentityAndNoMessages() throws Exception {
        RaftHost host = start(1, builder -> builder);
        send(host, "a", "send later - old;emit x");
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        host.replica("a").orElseThrow().backup(backup);
        StoppedHost.restore(
                hosts.directory(2),
                Stream.of("a", "b")
                        .map(name -> StoppedHost.Source.group(
                                        name, Scripted.TYPE, new ByteArrayInputStream(backup.toByteArray()))
                                .publishing())
                        .toArray(StoppedHost.Source[]::new));
        Set<String> sources = ConcurrentHashMap.newKeySet();

        RaftHost restored = start(
                2,
                builder -> builder.group("later", Scripted.TYPE)
                        .publisher(
                                Scripted.NEWS,
                                Publisher.blocking(
                                        events -> sources.add(events.get(0).source()))));
        send(restored, "b", "send later - new");

        until("all", () -> applied(restored, "later").size() == 2 && sources.size() == 2);
        assertThat(applied(restored, "later")).containsExactlyInAnyOrder("old", "new");
        until("no more", () -> effects(restored, "b").status().join().backlogs().isEmpty());
    }

    @Test
    void aBackupUnderLoadHasEachMessageOnce() throws Exception {
        GroupType<String, Long, Scripted> type =
                Scripted.TYPE.snapshotEntries(20).catchUpEntries(0);
        hosts.startThree(builder -> builder.group("a", type).group("b", type).group("sum", Hosts.SUM));
        AtomicBoolean going = new AtomicBoolean(true);
        CompletableFuture<Void> load = CompletableFuture.runAsync(
                () -> {
                    while (going.get()) {
                        send(hosts.get(1), "a", "send b - got");
                        send(hosts.get(2), "b", "send a - got");
                    }
                },
                task -> new Thread(task).start());
        until("some load", () -> applied(hosts.get(3), "a").size() > 30);
        ByteArrayOutputStream backup = new ByteArrayOutputStream() {
            /** Lets the groups take further snapshots before their entries are read. */
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
                if (size() == 0) {
                    int before = applied(hosts.get(3), "b").size();
                    until("more load", () -> applied(hosts.get(3), "b").size() > before + 100);
                }
                super.write(bytes, offset, length);
            }
        };
        try (HostClient client =
                HostClient.builder().addresses(hosts.address(3)).open()) {
            client.backup(backup);
        } finally {
            going.set(false);
            load.join();
        }
        StoppedHost.restore(hosts.directory(4), source(backup));

        RaftHost restored = start(4, builder -> builder.group("sum", Hosts.SUM));

        for (List<String> pair : List.of(List.of("a", "b"), List.of("b", "a"))) {
            until(
                    "the deliveries",
                    () -> effects(restored, pair.get(0))
                            .status()
                            .join()
                            .backlogs()
                            .isEmpty());
            assertThat(restored.client(pair.get(1), Scripted.TYPE).query("got").join())
                    .isEqualTo(restored.client(pair.get(0), Scripted.TYPE)
                            .query("send")
                            .join());
        }
    }

    @Test
    void aHostWhoseReplicasKnowOfNoEffectsStillBacksUpAtOneMoment(@TempDir Path folder) throws Exception {
        try (Hosts single = new Hosts(folder)) {
            RaftHost host = single.start(1, single.alone(1).shards("s", Scripted.TYPE, 2));
            host.awaitLeaders(Hosts.PATIENCE).join();
            List.of("s/0", "s/1")
                    .forEach(group -> host.replica(group).orElseThrow().close());

            // Only the backup at one moment fails with these words.
            assertThatThrownBy(() -> host.backup(OutputStream.nullOutputStream()))
                    .hasMessageContaining("no host that was asked runs");
        }
    }
}
