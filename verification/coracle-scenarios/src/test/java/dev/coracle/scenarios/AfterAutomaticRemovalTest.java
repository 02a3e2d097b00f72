package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftStatus;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.StoreRevisions;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.StorageException;
import dev.coracle.scenarios.registers.RegisterStateMachine;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What happens when a removed machine returns or is replaced, with the default timeouts in simulated time. */
@Tag("slow")
class AfterAutomaticRemovalTest {
    private static final Duration WAIT = Duration.ofSeconds(10);
    private static final Duration STEP = Duration.ofMillis(100);
    private static final Path DATA = Path.of("/data");
    private static final GroupType<String, String, RegisterStateMachine> TYPE =
            GroupType.of("registers", name -> new RegisterStateMachine(), Codec.utf8(), Codec.utf8());

    /** The settings that differ between machines. Without addresses, a machine bootstraps a cluster alone. */
    private static final class Settings {
        String[] founders = {};
        String[] join = {};
        String clusterName = "default";
        String ignoreCluster = "1";
        boolean requireData;
        boolean removesLost = true;
    }

    /** A running member or host. */
    private record Machine(
            long id,
            long clusterId,
            Supplier<List<Member>> members,
            Supplier<CompletableFuture<RaftStatus>> status,
            Supplier<CompletableFuture<List<MemberReport>>> reports,
            Function<String, CompletableFuture<String>> propose,
            LongFunction<CompletableFuture<?>> remove,
            CompletableFuture<StopReason> stopped) {}

    @Nested
    class Members extends Scenarios {
        @Override
        Machine launch(String address, Settings settings, World world) throws StartException, StorageException {
            var builder = Raft.builder(new RegisterStateMachine(), Codec.utf8(), Codec.utf8())
                    .raftAddress(address)
                    .dataDirectory(DATA)
                    .segmentBytes(1 << 16)
                    .clusterName(settings.clusterName)
                    .ignoreCluster(settings.ignoreCluster)
                    .requireData(settings.requireData);
            if (settings.removesLost) {
                builder.removeLostAfter(WAIT, 3);
            }
            if (settings.join.length > 0) {
                builder.join(settings.join);
            } else if (settings.founders.length > 0) {
                builder.founders(settings.founders);
            }
            var raft = FrameworkAccess.get().start(builder, world);
            return new Machine(
                    raft.id(),
                    raft.clusterId(),
                    raft::members,
                    raft::statusAsync,
                    raft::reports,
                    raft::propose,
                    raft::remove,
                    raft.stopped());
        }

        @Override
        void backUp(OutputStream out, World world) throws Exception {
            try (StoppedMember member = FrameworkAccess.get().openMember(DATA, null, world)) {
                member.backup(out);
            }
        }

        @Override
        void restore(InputStream backup, World world) throws Exception {
            FrameworkAccess.get().restoreMember(backup, DATA, StoreRevisions.LARGE, null, world);
        }
    }

    @Nested
    class Hosts extends Scenarios {
        @Override
        Machine launch(String address, Settings settings, World world) throws StartException, StorageException {
            var builder = RaftHost.builder()
                    .raftAddress(address)
                    .dataDirectory(DATA)
                    .segmentBytes(1 << 16)
                    .group("counter", replicas == 0 ? TYPE : TYPE.replicas(replicas))
                    .clusterName(settings.clusterName)
                    .ignoreCluster(settings.ignoreCluster)
                    .requireData(settings.requireData);
            if (settings.removesLost) {
                builder.removeLostAfter(WAIT, 3);
            }
            if (settings.join.length > 0) {
                builder.join(settings.join);
            } else if (settings.founders.length > 0) {
                builder.founders(settings.founders);
            }
            RaftHost host = FrameworkAccess.get().start(builder, world);
            return new Machine(
                    host.id(),
                    host.clusterId(),
                    host::members,
                    host::memberStatus,
                    host::reports,
                    command -> host.client("counter", TYPE).propose(command),
                    host::remove,
                    host.stopped());
        }

        @Override
        void backUp(OutputStream out, World world) throws Exception {
            try (StoppedHost host = FrameworkAccess.get().openHost(DATA, world)) {
                host.backup(out);
            }
        }

        @Override
        void restore(InputStream backup, World world) throws Exception {
            FrameworkAccess.get().restoreHost(DATA, StoreRevisions.LARGE, world, StoppedHost.Source.host(backup));
        }
    }

    private abstract static class Scenarios {
        private final SimulationEnvironment world = new SimulationEnvironment(1);
        private final Map<Integer, Settings> settings = new HashMap<>();
        private final Map<Integer, Machine> machines = new HashMap<>();
        private final Map<Integer, Exception> failures = new HashMap<>();
        private int writes;

        /** The replica count of the hosts' group, or 0 for a replica on every host. */
        int replicas;

        Scenarios() {
            IntStream.range(0, 8).forEach(host -> world.addHost());
            for (int host = 0; host < 8; host++) {
                settings.put(host, new Settings());
                settings.get(host).founders = addresses(0, 1, 2);
            }
        }

        abstract Machine launch(String address, Settings settings, World world) throws StartException, StorageException;

        abstract void backUp(OutputStream out, World world) throws Exception;

        abstract void restore(InputStream backup, World world) throws Exception;

        @AfterEach
        void close() {
            world.close();
        }

        @Test
        void emptyFoundersWaitUntilOneOfThemIsToldToJoin() {
            removeFounders();
            restartEmpty(0, 1, 2);
            world.run(WAIT.multipliedBy(2));
            assertThat(machines).doesNotContainKeys(0, 1, 2);
            try (ClusterClient client = FrameworkAccess.get()
                    .open(
                            ClusterClient.builder().addresses(world.address(1)),
                            world.bootClient().world())) {
                assertThat(catchThrowable(() -> client.status().join()))
                        .hasMessageContainingAll(
                                "join",
                                "ignoreCluster",
                                Long.toHexString(machines.get(6).clusterId()));
            }

            world.kill(1);
            settings.get(1).join = addresses(6);
            start(1);
            awaitVoters(0, 1, 2, 3, 4, 5, 6);
            write(0);
        }

        @Test
        void emptyFoundersThatIgnoreTheClusterBootstrapAnother() {
            removeFounders();
            IntStream.range(0, 3)
                    .forEach(host -> settings.get(host).ignoreCluster =
                            Long.toHexString(machines.get(6).clusterId()));
            restartEmpty(0, 1, 2);
            awaitVoters(0, 1, 2);
            world.run(WAIT);
            assertThat(problems(0)).isEmpty();
            assertThat(problems(6)).isEmpty();
        }

        @ParameterizedTest
        @ValueSource(strings = {"removed", "not removed", "one address known", "no majority"})
        void foundersThatBootstrappedDuringAPartitionStopWhenTheFirstClusterReachesThem(String situation) {
            int size = situation.equals("no majority") ? 4 : 7;
            if (situation.equals("one address known")) {
                IntStream.range(3, size).forEach(host -> settings.get(host).join = addresses(1));
            }
            settings.values().forEach(each -> each.removesLost = !situation.equals("not removed"));
            if (situation.equals("not removed") || situation.equals("no majority")) {
                form(size);
                IntStream.range(0, 3).forEach(world::crash);
            } else {
                removeFounders();
            }
            IntStream.range(0, 3).forEach(host -> IntStream.range(3, size).forEach(other -> world.cut(other, host)));
            restartEmpty(0, 1, 2);
            awaitVoters(0, 1, 2);
            world.mend();
            for (int host = 0; host < 3; host++) {
                assertThat(awaitStop(host).text()).contains("this is a second cluster");
            }
            if (size == 7) {
                write(6);
            }

            IntStream.range(0, 3).forEach(world::kill);
            start(0, 1, 2);
            await(() -> failures.size() == 3);
            assertThat(failures.values())
                    .allMatch(failure -> failure.getMessage().contains("ignoreCluster"));
        }

        @Test
        void ignoringTheFirstClusterOnceKeepsTheSecond() {
            removeFounders();
            IntStream.range(3, 7).forEach(world::kill);
            restartEmpty(0, 1, 2);
            awaitVoters(0, 1, 2);
            start(3, 4, 5, 6);
            IntStream.range(0, 3).forEach(this::awaitStop);
            write(6);

            for (String ignored : List.of(Long.toHexString(machines.get(6).clusterId()), "1")) {
                IntStream.range(0, 3).forEach(host -> settings.get(host).ignoreCluster = ignored);
                IntStream.range(0, 3).forEach(world::kill);
                start(0, 1, 2);
                world.run(WAIT);
                awaitVoters(0, 1, 2);
            }
        }

        @Test
        void aLeftoverMemberOfAnEarlierClusterDoesNotStopTheNewOne() {
            form(4);
            IntStream.range(0, 4).forEach(world::crash);
            world.run(STEP);
            restartEmpty(0, 1, 2);
            awaitVoters(0, 1, 2);
            start(3);
            world.run(WAIT.multipliedBy(2));
            awaitVoters(0, 1, 2);
            assertThat(problems(0).toString()).contains("of another cluster");
        }

        @Test
        void aRestoredCopyWithTheSameSettingsStopsNoMember() throws Exception {
            form(4);
            world.kill(3);
            awaitVoters(0, 1, 2);
            ByteArrayOutputStream backup = new ByteArrayOutputStream();
            backUp(backup, world.boot(world.host(3)).world());
            restore(
                    new ByteArrayInputStream(backup.toByteArray()),
                    world.boot(world.host(7)).world());
            world.kill(7);
            world.isolate(7);
            start(7);
            awaitVoters(7);
            world.mend();
            world.run(WAIT);
            awaitVoters(0, 1, 2);
            write(0);
        }

        @Test
        void foundersWaitForACachedDnsFailureToExpireOnlyWithAutomaticRemoval() {
            for (boolean removesLost : List.of(false, true)) {
                Settings named = new Settings();
                named.removesLost = removesLost;
                named.founders = new String[] {"founder-" + removesLost + ":7000"};
                SimProcess process = world.boot(world.addOutsider(named.founders[0]));
                Duration begin = world.time();
                machines.clear();
                process.start(() -> assertThatCode(
                                () -> machines.put(0, launch(named.founders[0], named, process.world())))
                        .doesNotThrowAnyException());
                await(() -> machines.containsKey(0));
                assertThat(world.time().minus(begin).toSeconds()).isEqualTo(removesLost ? 15 : 5);
            }
        }

        @ParameterizedTest
        @ValueSource(ints = {1, 3})
        void foundersRejoinInOneStartIfAnyHasItsDisk(int disks) {
            removeFounders();
            start(IntStream.range(3 - disks, 3).toArray());
            restartEmpty(IntStream.range(0, 3 - disks).toArray());
            awaitVoters(0, 1, 2, 3, 4, 5, 6);
            assertThat(machines.values()).allMatch(machine -> machine.id() > 3);
            write(0);
        }

        @Test
        void aFounderRejoinsAlthoughAllItsPeersWereReplaced() {
            form(4);
            world.crash(0);
            awaitVoters(1, 2, 3);
            start(4, 5, 6);
            awaitVoters(1, 2, 3, 4, 5, 6);
            for (int host = 1; host <= 3; host++) {
                machines.get(6).remove().apply(machines.get(host).id()).join();
                world.kill(host);
            }
            start(0);
            await(() -> machines.containsKey(0));
            assertThat(awaitStop(0).needsRestart()).isTrue();
            world.kill(0);
            start(0);
            awaitVoters(0, 4, 5, 6);
        }

        @Test
        void aFirstMemberThatBootstrapsAgainStopsButAnUnrelatedOneDoesNot() {
            settings.get(0).founders = addresses();
            IntStream.range(1, 4).forEach(host -> settings.get(host).join = addresses(0));
            form(4);
            world.crash(0);
            awaitVoters(1, 2, 3);
            restartEmpty(0);
            await(() -> failures.containsKey(0)
                    || (machines.containsKey(0) && machines.get(0).stopped().isDone()));

            world.kill(0);
            world.run(WAIT.dividedBy(2));
            settings.get(0).clusterName = "other";
            restartEmpty(0);
            world.run(WAIT);
            assertThat(problems(0)).isEmpty();
        }

        @Test
        void aMemberWithJoinRejoinsInOneStartEvenIfItsContactIsGone() {
            settings.get(4).join = addresses(0);
            form(5);
            world.crash(0);
            world.crash(4);
            awaitVoters(1, 2, 3);
            start(4);
            awaitVoters(1, 2, 3, 4);
            write(4);
        }

        @Test
        void requireDataRefusesBeforeItSetsFilesAside() throws IOException {
            form(4);
            world.crash(3);
            awaitVoters(0, 1, 2);
            settings.get(3).requireData = true;
            start(3);
            await(() -> failures.containsKey(3));
            assertThat(failures.get(3)).hasMessageContaining("start it once without requireData");
            assertThat(world.host(3).disk().process().list(DATA))
                    .contains("cluster")
                    .noneMatch(name -> name.contains(".left-"));

            world.kill(3);
            settings.get(3).requireData = false;
            start(3);
            awaitVoters(0, 1, 2, 3);
        }

        @ParameterizedTest
        @ValueSource(strings = {"partition", "pause", "pause of the leader", "reboot in a partition"})
        void aMachineThatWasCutOffAsksForARestart(String fault) {
            form(4);
            int leader = leader();
            int lost = fault.endsWith("leader") ? leader : (leader + 1) % 4;
            if (fault.startsWith("pause")) {
                world.pause(lost, Duration.ofHours(1));
            } else {
                world.isolate(lost);
            }
            awaitVoters(IntStream.range(0, 4).filter(host -> host != lost).toArray());
            if (fault.startsWith("reboot")) {
                world.crash(lost);
                start(lost);
                world.run(WAIT.dividedBy(2));
            }
            world.endFaults();
            StopReason reason = awaitStop(lost);
            assertThat(reason.kind()).isEqualTo(StopReason.Kind.REMOVED);
            assertThat(reason.needsRestart()).isTrue();

            world.kill(lost);
            start(lost);
            awaitVoters(0, 1, 2, 3);
        }

        @Test
        void aMachineThatAnOperatorRemovesAsksForNoRestart() {
            form(3);
            // Three machines remove nobody, so this isolation ends without a removal.
            world.isolate(2);
            world.run(WAIT.multipliedBy(2));
            world.mend();
            world.run(WAIT.dividedBy(2));
            start(3, 4);
            awaitVoters(0, 1, 2, 3, 4);
            for (int host : List.of(4, 2)) {
                machines.get(0).remove().apply(machines.get(host).id()).join();
                assertThat(awaitStop(host).needsRestart()).isFalse();
            }
        }

        @Test
        void aMachineThatAnOperatorRemovesBeforeItFindsTheLeaderAsksForNoRestart() {
            form(4);
            int leader = leader();
            int removed = (leader + 1) % 4;
            world.crash(removed);
            world.cut(leader, removed);
            world.cut(removed, leader);
            start(removed);
            await(() -> machines.containsKey(removed));
            machines.get(leader).remove().apply(machines.get(removed).id()).join();
            assertThat(awaitStop(removed).needsRestart()).isFalse();
        }

        @Test
        void aClusterWithAnotherNameCanReuseTheFoundersAddresses() {
            removeFounders();
            IntStream.range(0, 3).forEach(host -> settings.get(host).clusterName = "other");
            restartEmpty(0, 1, 2);
            awaitVoters(0, 1, 2);
            world.run(WAIT);
            assertThat(problems(0)).isEmpty();
            assertThat(problems(6)).isEmpty();
        }

        @Test
        void aRestoredBackupCanReuseAFoundersAddress() throws Exception {
            form(4);
            world.kill(0);
            awaitVoters(1, 2, 3);
            ByteArrayOutputStream backup = new ByteArrayOutputStream();
            backUp(backup, world.boot(world.host(0)).world());
            world.crash(0);
            world.host(0).replaceDisk();
            restore(
                    new ByteArrayInputStream(backup.toByteArray()),
                    world.boot(world.host(0)).world());
            world.kill(0);

            settings.get(0).founders = addresses();
            start(0);
            awaitVoters(0);
            world.run(WAIT);
            assertThat(problems(0)).isEmpty();
            assertThat(problems(1)).isEmpty();
        }

        @Test
        void theStatusShowsTheRemainingWaitAndThenTheRemoval() {
            form(4);
            int leader = leader();
            int lost = (leader + 1) % 4;
            world.crash(lost);
            await(() -> status(leader).warnings().toString().contains("(remaining wait: 7s)"));
            await(() -> status(leader).warnings().toString().contains("(remaining wait: 2s)"));
            await(() -> status(leader).activity().automaticRemovals() == 1);
            await(() -> problems(leader).isEmpty());
            assertThat(machines.get(leader).reports().get().join())
                    .flatMap(MemberReport::advice)
                    .singleElement()
                    .asString()
                    .contains(world.address(lost) + " was removed automatically");
        }

        @ParameterizedTest
        @ValueSource(ints = {0, 3})
        void aRolloutThatWaitsForReadinessKeepsTheMajority(int replicaCount) {
            replicas = replicaCount;
            form(3);
            world.crash(0);
            for (int old = 0; old < 2; old++) {
                int next = old + 3;
                start(next);
                await(() -> machines.containsKey(next));
                world.run(WAIT.dividedBy(2));
                assertThat(status(next).isReady()).isFalse();
                assertThat(status(2).isReady()).isTrue();
                assertThat(problems(2)).noneMatch(problem -> problem.contains("--lost"));
                await(() -> status(next).isReady());
                world.crash(old + 1);
                world.run(WAIT.dividedBy(4));
                write(next);
            }
        }

        @Test
        void aTerminationHookRemovesAMemberWithoutTheRemovalDelay() {
            replicas = 3;
            form(3);
            Duration begin = world.time();
            start(3);
            await(() -> machines.containsKey(3) && status(3).isReady());
            machines.get(3).remove().apply(machines.get(0).id()).join();
            world.crash(0);
            assertThat(world.time().minus(begin)).isLessThan(WAIT);
            world.crash(1);
            world.run(WAIT.dividedBy(2));
            write(3);
        }

        private void form(int size) {
            start(IntStream.range(0, size).toArray());
            awaitVoters(IntStream.range(0, size).toArray());
            write(0);
        }

        private void removeFounders() {
            form(7);
            IntStream.range(0, 3).forEach(world::crash);
            awaitVoters(3, 4, 5, 6);
        }

        private void restartEmpty(int... hosts) {
            IntStream.of(hosts).forEach(host -> world.host(host).replaceDisk());
            start(hosts);
        }

        private void start(int... hosts) {
            for (int host : hosts) {
                machines.remove(host);
                SimProcess process = world.boot(world.host(host));
                process.start(() -> {
                    try {
                        machines.put(host, launch(world.address(host), settings.get(host), process.world()));
                    } catch (StartException | StorageException e) {
                        failures.put(host, e);
                    }
                });
            }
        }

        /** Waits until these machines are ready, and agree that they are all the members. */
        private void awaitVoters(int... hosts) {
            await(() -> IntStream.of(hosts)
                    .allMatch(host -> machines.containsKey(host)
                            && machines.get(host).members().get().stream()
                                    .map(Member::address)
                                    .sorted()
                                    .toList()
                                    .equals(List.of(addresses(hosts)))
                            && status(host).isReady()));
        }

        private StopReason awaitStop(int host) {
            await(() -> machines.get(host).stopped().isDone());
            return machines.get(host).stopped().join();
        }

        private void await(BooleanSupplier condition) {
            Duration end = world.time().plus(WAIT.multipliedBy(9));
            while (!condition.getAsBoolean()) {
                assertThat(world.time()).as("failed starts: %s", failures).isLessThan(end);
                world.run(STEP);
            }
        }

        private void write(int host) {
            assertThat(machines.get(host).propose().apply("add items 1").join()).isEqualTo("" + ++writes);
        }

        private RaftStatus status(int host) {
            return machines.get(host).status().get().join();
        }

        private List<String> problems(int host) {
            return MemberReport.problems(machines.get(host).reports().get().join());
        }

        private int leader() {
            long id = status(0).leader();
            return IntStream.range(0, 8)
                    .filter(host -> machines.get(host).id() == id)
                    .findFirst()
                    .orElseThrow();
        }

        private String[] addresses(int... hosts) {
            return IntStream.of(hosts).mapToObj(world::address).toArray(String[]::new);
        }
    }
}
