package dev.coracle;

import static dev.coracle.Hosts.PATIENCE;
import static dev.coracle.Hosts.SUM;
import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.StateMachine.PinnedState;
import dev.coracle.internal.access.FrameworkAccess;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Groups that come and go on real hosts. The simulation has them under faults. */
@Timeout(120)
@Tag("slow")
class CreateAndDeleteTest {
    private static final GroupType<Long, Long, Hosts.Sum> TENANT = SUM.replicas(3);

    private Hosts hosts;
    private HostClient client;

    @BeforeEach
    void prepare(@TempDir Path directory) {
        hosts = new Hosts(directory).withShortElectionTimeout();
        client = HostClient.builder()
                .addresses(hosts.address(1))
                .requestTimeout(PATIENCE)
                .open();
    }

    @AfterEach
    void close() {
        client.close();
        hosts.close();
    }

    private RaftHost startAlone(UnaryOperator<RaftHostBuilder> groups) throws Exception {
        return hosts.start(1, groups.apply(hosts.alone(1)));
    }

    /** The directories of replicas, beside that of the root group. */
    private long replicaDirectories(int number) {
        File[] found = hosts.directory(number)
                .resolve("groups")
                .toFile()
                .listFiles(file -> !file.getName().matches("0+"));
        return found == null ? 0 : found.length;
    }

    @Test
    void aSuccessorStartsEmptyAndOldHandlesDoNotReachIt() throws Exception {
        hosts.startThree(host -> host.type(TENANT));
        RaftHost host = hosts.get(2);
        host.create("t", TENANT).join();
        RaftClient<Long, Long> own = host.client("t", TENANT);
        RaftClient<Long, Long> remote = client.client("t", TENANT);
        assertThat(own.propose(1L).join()).isEqualTo(1);
        hosts.get(3).create("t", TENANT).join();
        assertThat(remote.propose(1L).join()).isEqualTo(2);

        assertThat(hosts.get(1).delete("t").join()).isTrue();
        assertThat(hosts.get(1).delete("t").join()).isFalse();
        host.create("t", TENANT).join();

        assertThatThrownBy(() -> own.propose(1L).join()).hasMessageContaining("\"t\" was deleted");
        assertThatThrownBy(() -> remote.propose(1L).join()).hasMessageContaining("\"t\" was deleted");
        assertThat(host.client("t", TENANT).propose(5L).join()).isEqualTo(5);
        assertThat(client.client("t", TENANT).propose(5L).join()).isEqualTo(10);
        assertThatThrownBy(() -> remote.query(0L).join()).hasMessageContaining("was deleted");
    }

    @Test
    void aHostThatWasAwayDropsItsReplica() throws Exception {
        hosts.startThree(host -> host.type(SUM));
        client.create("t", SUM).join();
        client.client("t", SUM).propose(1L).join();
        hosts.get(3).create("t", SUM).join();
        hosts.get(3).replica("t").orElseThrow().snapshot().join();
        assertThat(replicaDirectories(3)).isOne();
        hosts.get(3).close();

        assertThat(client.delete("t").join()).isTrue();
        client.create("t", SUM).join();
        assertThat(client.client("t", SUM).propose(7L).join()).isEqualTo(7);
        client.delete("t").join();

        RaftHost back = hosts.start(3, hosts.first(3).type(SUM));
        until("nothing is left", () -> back.groups().isEmpty() && replicaDirectories(3) == 0);
    }

    @Test
    void aNameIsNotFreeWhileASilentHostCouldServeIt() throws Exception {
        GroupType<Long, Long, Hosts.Sum> single = SUM.replicas(1);
        hosts.startThree(host -> host.type(single).requestTimeout(Duration.ofSeconds(4)));
        for (String name : List.of("a", "b", "c")) {
            client.create(name, single).join();
        }
        until("a replica on host 3", () -> !hosts.get(3).status().groups().isEmpty());
        String name = hosts.get(3).status().groups().get(0).name();
        hosts.get(3).close();

        assertThat(client.delete(name).join()).isTrue();
        assertThatThrownBy(() -> hosts.get(1).create(name, single).join())
                .hasMessageContaining("may still run on the hosts [3]");
        assertThat(client.placement().join().obstacles().toString()).contains("its name is not free");

        client.removeLost(3).join();
        client.create(name, single).join();
    }

    @Test
    void aDeclaredGroupIsProtectedAndStaysDeleted() throws Exception {
        RaftHost host = startAlone(builder -> builder.group("g", SUM).shards("s", SUM, 2));
        host.create("adopted", SUM).join();
        assertThatThrownBy(() -> host.delete("g").join()).hasMessageContaining("is declared by the hosts [1]");
        assertThatThrownBy(() -> host.delete("s/1").join()).hasMessageContaining("only its whole set");
        host.close();
        startAlone(builder -> builder.group("adopted", SUM)).close();

        RaftHost without = startAlone(builder -> builder.type(SUM));
        assertThat(Stream.of("g", "s", "adopted"))
                .allMatch(name -> without.delete(name).join());
        assertThat(without.groups()).isEmpty();
        without.close();

        RaftHost old = startAlone(
                builder -> builder.group("g", SUM).shards("s", SUM, 2).group("adopted", SUM));
        assertThat(Stream.of("g", "s/1", "adopted"))
                .allMatch(name -> Hosts.awaitStop(old, name).contains("was deleted"));
        assertThat(old.placement().join().groups()).isEmpty();
        assertThatThrownBy(() -> client.client("g", SUM).propose(1L).join()).hasMessageContaining("there is no group");
        old.create("g", SUM).join();
        assertThat(old.client("g", SUM).propose(1L).join()).isOne();
        old.create("s", SUM).join();
        assertThat(old.shards("s", SUM).all())
                .allMatch(shard -> shard.propose(1L).join() == 1);
    }

    @Test
    void refusesAnInvalidCreationWithItsReason() throws Exception {
        hosts.start(1, hosts.first(1).type(TENANT).type(Scripted.TYPE));
        hosts.start(2, hosts.first(2).type(TENANT).type(Scripted.TYPE));
        hosts.start(3, hosts.first(3).type(Scripted.TYPE));
        RaftHost host = hosts.get(1);

        assertThatThrownBy(() -> host.create("t", TENANT).join())
                .hasMessageContaining("too few hosts can take \"t\": host 3 has no type \"sum\"");
        assertThatThrownBy(() -> client.create("t", "other").join())
                .hasMessageContaining("Register it with RaftHostBuilder.type");
        assertThatThrownBy(() -> host.create("t/1", TENANT)).hasMessageStartingWith("name: \"t/1\" must have");
        assertThat(Files.readString(hosts.directory(1).resolve("cluster"))).doesNotContain("format=5");
        host.create("t", Scripted.TYPE).join();
        assertThatThrownBy(() -> host.create("t", TENANT).join()).hasMessageContaining("exists with another type");
    }

    @Test
    void aFullHostTakesNoMoreAndDeletedGroupsLeaveNothing() throws Exception {
        Queue<WeakReference<Object>> states = new ConcurrentLinkedQueue<>();
        Function<String, Hosts.Sum> machines = group -> {
            Hosts.Sum state = new Hosts.Sum();
            states.add(new WeakReference<>(state));
            return state;
        };
        GroupType<Long, Long, Hosts.Sum> type =
                GroupType.of("sum", machines, Codec.int64(), Codec.int64()).replicas(1);
        RaftHost host = startAlone(builder -> builder.type(type));
        List<String> names =
                IntStream.range(0, 256).mapToObj(number -> "t" + number).toList();

        names.stream().map(name -> host.create(name, type)).toList().forEach(CompletableFuture::join);
        names.forEach(name -> host.client(name, type).propose(1L).join());
        host.replica("t7").orElseThrow().snapshot().join();
        assertThatThrownBy(() -> host.create("more", type).join())
                .hasMessageContaining("no capacity: it runs 256 replicas");
        assertThat(host.placement().join().hosts().get(0).problem()).isEqualTo("it runs 256 replicas");
        names.stream().map(host::delete).toList().forEach(CompletableFuture::join);

        until("no state and no file is left", () -> {
            System.gc();
            return states.stream().filter(state -> state.get() != null).count() <= 1 && replicaDirectories(1) == 0;
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void messagesToADeletedGroupAreReturnedAndMissItsSuccessor(boolean upgraded) throws Exception {
        UnaryOperator<RaftHostBuilder> groups =
                builder -> builder.group("a", Scripted.TYPE).type(Scripted.TYPE);
        if (upgraded) {
            RaftHostBuilder released = groups.apply(hosts.alone(1));
            FrameworkAccess.get().claimLevel(released, 10);
            try (RaftHost old = hosts.start(1, released)) {
                old.create("t", Scripted.TYPE).join();
            }
        }
        RaftHost host = startAlone(builder -> groups.apply(builder).rollbackWindow(Duration.ZERO));
        until("level 11", () -> host.reports().join().get(0).requiredLevel() == 11);
        RaftClient<String, Long> sender = host.client("a", Scripted.TYPE);
        host.create("t", Scripted.TYPE).join();
        sender.propose("send t - one").join();
        until(
                "the acknowledgement",
                () -> host.replica("a")
                        .orElseThrow()
                        .effects()
                        .status()
                        .join()
                        .backlogs()
                        .isEmpty());
        host.replica("t").orElseThrow().close();
        sender.propose("send t - two").join();
        host.replica("a").orElseThrow().snapshot().join();
        host.replica("a").orElseThrow().close();

        host.delete("t").join();
        host.create("t", Scripted.TYPE).join();
        host.restart("a").join();
        until("the wait", () -> problems("a").contains("the recipient was deleted before it could confirm"));
        assertThat(sender.query("returned").join()).isZero();
        assertThat(client.gaps().join().gaps()).hasSize(1);
        client.acceptGaps().join();
        until(
                "the return",
                () -> applied(host, "a")
                        .contains("returned by t: the group was deleted, and may have applied the message before"));

        sender.propose("send t - three;send never - four").join();
        until(
                "the next return",
                () -> applied(host, "a").contains("returned by never: there is no such group, create it first"));
        until("the successor's message", () -> applied(host, "t").equals(List.of("three")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoredSenderWaitsForItsDeletedRecipient(boolean hasSuccessor) throws Exception {
        RaftHost host = startAlone(builder -> builder.group("a", Scripted.TYPE).type(Scripted.TYPE));
        RaftClient<String, Long> sender = host.client("a", Scripted.TYPE);
        host.create("t", Scripted.TYPE).join();
        sender.propose("send t - one").join();
        until("the first message", () -> applied(host, "t").size() == 1);
        host.replica("t").orElseThrow().close();
        sender.propose("send t - two").join();
        byte[] pending = backup(host, "a");
        host.restart("t").join();
        until("the second message", () -> applied(host, "t").size() == 2);
        byte[] recipient = backup(host, "t");
        host.delete("t").join();
        if (hasSuccessor) {
            host.create("t", Scripted.TYPE).join();
        }

        restore(pending);
        until("the wait", () -> problems("a").contains("the recipient is gone"));
        restore(recipient);
        sender.propose("send t - three").join();
        until("the third message", () -> applied(host, "t").equals(List.of("one", "two", "three")));
        assertThat(sender.query("returned").join()).isZero();

        host.delete("t").join();
        host.create("t", Scripted.TYPE).join();
        restore(pending);
        until("the next wait", () -> problems("a").contains("the recipient is gone"));
        client.effects("a").acceptGap("t").join();
        until("the return", () -> sender.query("returned by t").join() > 0);
        sender.propose("send t - four").join();
        until("the successor's message", () -> applied(host, "t").equals(List.of("four")));

        // This binding is the sender's own, so no operator is needed.
        long returned = sender.query("returned by t").join();
        host.delete("t").join();
        sender.propose("send t - five").join();
        until("the last return", () -> sender.query("returned by t").join() > returned);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBackupDoesNotTakeASuccessorForTheGroupThatItBeganWith(boolean remote) throws Exception {
        GroupType<Long, Long, Hosts.Sum> other =
                GroupType.of("other", group -> new Hosts.Sum(), Codec.int64(), Codec.int64());
        RaftHost host = startAlone(builder -> builder.type(SUM).type(other));
        host.create("t", SUM).join();
        ByteArrayOutputStream out = new ByteArrayOutputStream() {
            @Override
            public void write(byte[] bytes, int offset, int length) {
                if (size() == 0) {
                    host.delete("t").join();
                    host.create("t", other).join();
                }
                super.write(bytes, offset, length);
            }
        };

        if (remote) {
            client.backup(out);
        } else {
            host.backup(out);
        }
        host.delete("t").join();
        restore(out.toByteArray());
        assertThat(host.status("t").orElseThrow().type()).isEqualTo("sum");
    }

    @Test
    void aBackupHasASuccessorFromBeforeItsMomentWithItsOwnType() throws Exception {
        GroupType<Long, Long, Hosts.Sum> meddling = GroupType.of(
                "meddling",
                group -> new Hosts.Sum() {
                    @Override
                    public PinnedState snapshot() {
                        return total == 0
                                ? super.snapshot()
                                : out -> {
                                    client.delete("t").join();
                                    client.create("t", SUM).join();
                                };
                    }
                },
                Codec.int64(),
                Codec.int64());
        // The shards keep "t" out of the first snapshots, which are taken together.
        RaftHost host = startAlone(builder ->
                builder.group("a", meddling).shards("s", Scripted.TYPE, 8).type(SUM));
        host.create("t", Scripted.TYPE).join();
        host.client("a", meddling).propose(1L).join();

        ByteArrayOutputStream out = new ByteArrayOutputStream();
        host.backup(out);
        host.delete("t").join();
        client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(out.toByteArray()))
                .only("t"));
        assertThat(host.status("t").orElseThrow().type()).isEqualTo("sum");
    }

    private String problems(String group) {
        return client.effects(group).status().join().backlogs().toString();
    }

    private static byte[] backup(RaftHost host, String group) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        host.backup(List.of(group), out);
        return out.toByteArray();
    }

    private void restore(byte[] backup) throws IOException {
        client.restore(GroupRestore.ofHosts(new ByteArrayInputStream(backup)).replacing());
    }

    private static List<String> applied(RaftHost host, String group) {
        return host.replica(group, Scripted.TYPE)
                .orElseThrow()
                .read(machine -> List.copyOf(machine.applied))
                .join();
    }
}
