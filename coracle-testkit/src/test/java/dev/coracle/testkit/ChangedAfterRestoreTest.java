package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.GroupRestore;
import dev.coracle.GroupStatus;
import dev.coracle.GroupType;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.World;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Topic;
import dev.coracle.node.Disk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An application that emits one more event, under the same version, replays a restored or recovered log. */
class ChangedAfterRestoreTest {
    private static final Topic<Long> PAID = Topic.of("paid", Codec.int64());
    private static final Path DATA = Path.of("/data");
    private static final String ADVICE = "start the previous application";
    private static final int PREVIOUS = 1;
    private static final int CHANGED = 2;

    private final ScriptedMachines machines = new ScriptedMachines(3);
    private final ByteArrayOutputStream backup = new ByteArrayOutputStream();
    private boolean onDisk;

    private static class Payer implements ActiveStateMachine<Long, Long> {
        private final int events;

        Payer(int events) {
            this.events = events;
        }

        @Override
        public Long apply(Long cents, Effects<Long> effects) {
            IntStream.range(0, events).forEach(event -> effects.emit(PAID, cents));
            return cents;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private static final class DiskPayer extends Payer implements DiskStateMachine<Long, Long> {
        private final Disk disk;

        DiskPayer(int events, Disk disk) {
            super(events);
            this.disk = disk;
        }

        @Override
        public void open(Path directory) {}

        @Override
        public void checkpoint(Path target) throws IOException {
            disk.createDurably(target);
            disk.open(target.resolve("state"), Disk.Mode.CREATE_NEW).close();
        }

        @Override
        public void close() {}
    }

    @AfterEach
    void close() {
        machines.close();
    }

    private Payer payer(int events, World world) {
        return onDisk ? new DiskPayer(events, world.disk()) : new Payer(events);
    }

    private GroupType<Long, Long, Payer> type(int events, World world) {
        return GroupType.of("payer", group -> payer(events, world), Codec.int64(), Codec.int64());
    }

    private Raft<Long, Long, Payer> member(int events) {
        return machines.boot(
                0,
                world -> Raft.builder(payer(events, world), Codec.int64(), Codec.int64())
                        .raftAddress(machines.address(0))
                        .dataDirectory(DATA)
                        .segmentBytes(1 << 18)
                        .start(world));
    }

    private RaftHost host(int machine, int events, Member... founders) {
        return machines.boot(machine, world -> {
            var builder = RaftHost.builder()
                    .raftAddress(machines.address(machine))
                    .dataDirectory(DATA)
                    .segmentBytes(1 << 18)
                    .group("buyer", type(events, world));
            return (founders.length == 0 ? builder : builder.members(List.of(founders))).start(world);
        });
    }

    private void pay(String group) {
        machines.ask(
                client -> client.client(group, type(PREVIOUS, World.real())).propose(5L));
    }

    private InputStream backup() {
        return new ByteArrayInputStream(backup.toByteArray());
    }

    private void backUpHosts(int count) {
        List<StoppedHost> hosts = new ArrayList<>();
        IntStream.range(0, count).forEach(machines::kill);
        IntStream.range(0, count)
                .forEach(machine -> hosts.add(machines.boot(machine, world -> StoppedHost.open(DATA, world))));
        machines.run(0, world -> StoppedHost.backup(hosts, group -> true, backup));
    }

    private void restoreHost() {
        machines.wipe(0);
        machines.run(0, world -> StoppedHost.restore(DATA, world, StoppedHost.Source.host(backup())));
        machines.crash(0);
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false"})
    void aChangedMemberStops(boolean restores, boolean isOnDisk) {
        onDisk = isOnDisk;
        machines.await(member(PREVIOUS).propose(5L));
        StoppedMember stopped = machines.boot(0, world -> StoppedMember.open(DATA, null, world));
        if (restores) {
            machines.run(0, world -> stopped.backup(backup));
            machines.wipe(0);
            machines.run(0, world -> StoppedMember.restore(backup(), DATA, null, world));
            machines.crash(0);
        } else {
            machines.run(0, world -> stopped.beginNewCluster());
        }

        assertThatThrownBy(() -> machines.await(member(CHANGED).propose(5L))).hasMessageContaining(ADVICE);
        assertThat(machines.await(member(PREVIOUS).propose(5L))).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({"restore, buyer, false", "restore, buyer, true", "live, buyer, false", "live, copy, true"})
    void aChangedReplicaStops(String way, String group, boolean isOnDisk) {
        onDisk = isOnDisk;
        host(0, PREVIOUS);
        pay("buyer");
        backUpHosts(1);
        if (way.equals("restore")) {
            restoreHost();
        } else {
            machines.wipe(0);
        }
        RaftHost changed = host(0, CHANGED);
        if (way.equals("live")) {
            assertThatThrownBy(() -> machines.withClient(client -> client.restore(GroupRestore.ofHosts(backup())
                            .only("buyer")
                            .as(group)
                            .replacing())))
                    .hasMessageContaining(ADVICE);
        }
        assertThat(changed.status(group).orElseThrow().problem().orElse("")).contains(ADVICE);

        RaftHost previous = host(0, PREVIOUS);
        pay(group);
        assertThat(previous.status(group).orElseThrow().warnings().toString()).doesNotContain("other effects");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void theEntriesOfAChangedLeaderDoNotStopThePreviousApplication(int changed) {
        Member[] founders = IntStream.range(0, 3)
                .mapToObj(machine -> Member.voter(machine + 1, machines.address(machine)))
                .toArray(Member[]::new);
        IntStream.range(0, 3).forEach(machine -> host(machine, machine == changed ? CHANGED : PREVIOUS, founders));
        machines.ask(client -> client.require(8, 0));
        machines.ask(client -> client.transferLeadership("buyer", changed + 1)
                .thenCompose(done ->
                        client.client("buyer", type(PREVIOUS, World.real())).propose(5L)));
        backUpHosts(3);
        restoreHost();

        assertOnlyWarns(host(0, PREVIOUS));
    }

    @Test
    void theAdviceLetsAnyApplicationOpenABackup() {
        host(0, CHANGED);
        pay("buyer");
        backUpHosts(1);
        restoreHost();
        String problem =
                host(0, PREVIOUS).status("buyer").flatMap(GroupStatus::problem).orElseThrow();
        machines.run(0, world -> world.disk().delete(Path.of(problem.replaceAll(".* delete (\\S+).*", "$1"))));

        assertOnlyWarns(host(0, PREVIOUS));
    }

    private void assertOnlyWarns(RaftHost host) {
        pay("buyer");
        assertThat(host.status("buyer").orElseThrow().warnings().toString()).contains("other effects");
    }
}
