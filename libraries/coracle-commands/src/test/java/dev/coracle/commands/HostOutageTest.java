package dev.coracle.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupRestore;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** What works, and what the commands say, while hosts are down or lost. */
@Tag("slow")
@Timeout(180)
class HostOutageTest {
    private static final GroupType<String, Long, ?> SINGLE = type("single", 1);
    private static final GroupType<String, Long, ?> PAIR = type("pair", 2);

    @TempDir
    Path root;

    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<String> addresses = List.of(Ports.address(), Ports.address(), Ports.address());

    private static GroupType<String, Long, ?> type(String name, int replicas) {
        return GroupType.<String, Long, ActiveValueStateMachine<String, Long, Long>>of(
                        name,
                        group -> new ActiveValueStateMachine<>(0L, Codec.int64(), HostOutageTest::rules),
                        Codec.utf8(),
                        Codec.int64())
                .replicas(replicas);
    }

    /** Counts the commands. One that is neither "add" nor "get" names a recipient. */
    private static ValueStateMachine.Next<Long, Long> rules(Long count, String command, Effects<String> effects) {
        if (command.equals("get")) {
            return new ValueStateMachine.Next<>(count, count);
        }
        if (!command.equals("add")) {
            effects.send(SINGLE.recipient(command), "add");
        }
        return new ValueStateMachine.Next<>(count + 1, count + 1);
    }

    @AfterEach
    void close() {
        hosts.forEach(RaftHost::close);
    }

    private RaftHostBuilder builder(int id, String directory) {
        return RaftHost.builder()
                .raftAddress(addresses.get(id - 1))
                .dataDirectory(root.resolve(directory))
                .segmentBytes(1 << 20)
                .tickInterval(Duration.ofMillis(40))
                .requestTimeout(Await.TIMEOUT);
    }

    private RaftHost start(int count, UnaryOperator<RaftHostBuilder> groups) throws Exception {
        List<Member> members = IntStream.rangeClosed(1, count)
                .mapToObj(id -> Member.voter(id, addresses.get(id - 1)))
                .toList();
        for (int id = 1; id <= count; id++) {
            hosts.add(groups.apply(builder(id, "host" + id).members(members)).start());
        }
        hosts.forEach(host -> host.awaitLeaders(Await.TIMEOUT).join());
        return hosts.get(0);
    }

    private HostClient client() {
        return HostClient.builder()
                .addresses(addresses.get(0))
                .requestTimeout(Await.TIMEOUT)
                .open();
    }

    private String run(int status, String... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        List<String> all = new ArrayList<>(List.of(arguments));
        if (!arguments[0].equals("restore")) {
            all.add("--at=" + addresses.get(0));
        }
        int found =
                new CommandLine(new ClusterCommand()).setOut(out).setErr(out).execute(all.toArray(String[]::new));
        System.out.print(text);
        assertThat(found).as(text.toString()).isEqualTo(status);
        return text.toString();
    }

    private List<String> groupsOn(long host, String prefix) {
        return hosts.get(0).placement().join().groups().stream()
                .filter(group -> group.hosts().contains(host) && group.name().startsWith(prefix))
                .map(PlacementStatus.Group::name)
                .toList();
    }

    @Test
    void groupsThatServeAreReachableWithoutAMajorityOfTheHosts() throws Exception {
        RaftHost first = start(2, host -> host.type(SINGLE));
        Stream.of("a", "b", "c", "d").forEach(name -> first.create(name, SINGLE).join());
        List<String> here = groupsOn(1, "");
        List<String> there = groupsOn(2, "");
        RaftClient<String, Long> own = first.client(here.get(0), SINGLE);
        own.propose(there.get(0)).join();
        first.client(there.get(1), SINGLE).propose(here.get(0)).join();
        Await.until(() -> own.propose("get").join() == 2);
        assertThat(run(0, "backup", root + "/whole")).doesNotContain("warning");
        hosts.get(1).close();
        Await.until(() -> first.memberStatus().join().leader() == 0);

        first.create(here.get(0), SINGLE).join();
        run(0, "create", here.get(1), "--type=single");
        assertThat(run(1, "status"))
                .contains("2 of 4 groups serve", "whose requests fail: 2", "no host can join")
                .doesNotContain("nothing can be written", "timers:");
        assertThat(run(1, "groups", "--json")).contains('"' + here.get(0) + '"');
        assertThat(run(0, "backup", root + "/part", "--without=" + String.join(", ", there)))
                .contains("unconfirmed", "lacks \"" + there.get(0), "lacks \"" + there.get(1));
        assertThat(run(0, "snapshot", "1")).contains(here.get(1) + ": host 1 has a snapshot");
        first.backup(here, OutputStream.nullOutputStream());

        first.close();
        run(0, "restore", root + "/part", "--data-dir=" + root + "/new");
        try (RaftHost restored = builder(1, "new").type(SINGLE).start()) {
            assertThat(restored.client(here.get(0), SINGLE).propose("get").join())
                    .isEqualTo(2);
        }
    }

    @Test
    void theGroupsOfALostHostAreNamedAndRecoveredTogether() throws Exception {
        RaftHost first = start(3, host -> host.shards("pairs", PAIR, 3).shards("singles", SINGLE, 3));
        Await.until(() -> first.placement().join().isSettled());
        List<String> pairs = groupsOn(3, "pairs");
        String single = groupsOn(3, "singles").get(0);
        pairs.forEach(name ->
                first.client(name, PAIR).openSession().join().propose("add").join());
        first.client(single, SINGLE).propose("add").join();
        hosts.get(2).close();
        Await.until(() -> first.placement().join().groups().stream()
                .allMatch(group -> group.hosts().contains(3L) == (group.leader() == 0)));

        assertThat(run(1, "recover-group", single, "--empty", "--yes")).contains("[3] may still have");
        run(2, "remove", "3", "--dry-run");
        assertThat(run(1, "remove", "3", "--lost", "--dry-run"))
                .contains("--all`: " + String.join(", ", pairs), "restore-groups`: " + single);
        assertThat(first.members()).hasSize(3);
        assertThat(run(0, "remove", "3", "--lost")).startsWith("without host 3");
        assertThat(run(1, "recover-group", pairs.get(0), "--empty", "--yes")).contains("may still have");
        run(2, "recover-group");
        assertThat(run(1, "recover-group", "--all", "--yes"))
                .contains("recovered " + pairs.size() + " of", single + ": ", "--empty");
        assertThat(run(2, "recover-group", single, "--small-revisions", "--yes"))
                .contains("needs --empty");
        assertThat(run(1, "recover-group", single, "--empty", "--small-revisions", "--yes"))
                .contains("not the data of a store");
        run(0, "recover-group", single, "--empty", "--yes");

        pairs.forEach(name -> assertThat(first.client(name, PAIR)
                        .openSession()
                        .join()
                        .propose("get")
                        .join())
                .isOne());
        assertThat(first.client(single, SINGLE)
                        .openSession()
                        .join()
                        .propose("add")
                        .join())
                .isOne();
        try (HostClient client = client()) {
            client.restore(GroupRestore.empty(pairs.get(0)).replacing());
        }
        Await.until(() -> first.placement().join().isSettled());
        assertThat(first.client(pairs.get(0), PAIR)
                        .openSession()
                        .join()
                        .propose("get")
                        .join())
                .isZero();
    }

    @Test
    void aNewClusterServesNoEmptyGroupsBeforeTheirRestoreAndOldClientsFollow() throws Exception {
        RaftHost laptop = start(1, host -> host.shards("pairs", PAIR, 2));
        try (HostClient client = client()) {
            RaftClient<String, Long> shard = client.client("pairs/1", PAIR);
            shard.propose("add").join();
            run(0, "backup", root + "/all");
            assertThat(laptop.memberStatus().join().warnings()).isEmpty();
            laptop.close();

            run(0, "restore", root + "/all", "--data-dir=" + root + "/new", "--without-groups");
            hosts.add(builder(1, "new").shards("pairs", PAIR, 2).start());
            hosts.add(builder(2, "joined")
                    .shards("pairs", PAIR, 2)
                    .join(addresses.get(0))
                    .start());
            assertThatThrownBy(() -> shard.openSession().join()).hasMessageContaining("there is no group");
            run(0, "restore-groups", root + "/all");
            assertThat(shard.openSession().join().propose("add").join()).isEqualTo(2);
        }
    }
}
