package dev.coracle.internal.management.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.coracle.Cluster;
import dev.coracle.Codec;
import dev.coracle.Journal;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.StoppedMember;
import dev.coracle.internal.assembly.member.Engines;
import dev.coracle.internal.assembly.process.Hosts;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.testsupport.Await;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A founder whose directory was emptied must not go unnoticed when it begins a second cluster. */
@Tag("slow")
class DuplicateClusterDetectorTest {
    @TempDir
    private Path directory;

    private Cluster cluster;

    @BeforeEach
    void open() {
        cluster = new Cluster(directory);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** The address of a founder whose directory was emptied; its peer b still runs. */
    private String emptiedFounder() throws Exception {
        Raft<String, Long, Journal> founder = cluster.start("a");
        cluster.start("b", builder -> builder.join(founder.raftAddress()));
        founder.propose("one").join();
        cluster.stop("a");
        empty("a");
        return founder.raftAddress();
    }

    private void empty(String name) throws IOException {
        try (Stream<Path> paths = Files.walk(cluster.directory(name))) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    /** Starts a member that must stop, during its start or later, and returns why it did. */
    private String stopText(String name, Consumer<RaftBuilder<String, Long, Journal>> settings) throws Exception {
        try {
            StopReason why =
                    cluster.start(name, settings).stopped().get(Cluster.PATIENCE.toSeconds(), TimeUnit.SECONDS);
            assertThat(why.kind()).isEqualTo(StopReason.Kind.FAILED);
            return why.text();
        } catch (StartException e) {
            return e.getMessage();
        }
    }

    /** Starts a member that must only warn of the cluster of b. */
    private void requireOnlyWarned(String name, Consumer<RaftBuilder<String, Long, Journal>> settings)
            throws Exception {
        cluster.stop("b");
        Raft<String, Long, Journal> member = cluster.start(name, settings);
        member.propose("before the call").join();
        cluster.start("b");
        Await.until("it is warned", () -> member.status().warnings().toString().contains("of another cluster"));
        member.propose("after the call").join();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEmptiedFounderStaysStoppedUntilItIsReleased(boolean listed) throws Exception {
        List<Member> alone = Cluster.listed(1);
        String address = alone.get(0).address();
        Consumer<RaftBuilder<String, Long, Journal>> asEver =
                builder -> (listed ? builder.members(alone) : builder).raftAddress(address);
        cluster.start("a", asEver);
        cluster.start("b", builder -> builder.join(address));
        String first = Long.toHexString(cluster.get("a").clusterId());
        cluster.stop("b");
        cluster.stop("a");
        empty("a");
        // A restart before the first cluster calls changes nothing.
        cluster.start("a", asEver).propose("in the second cluster").join();
        cluster.stop("a");
        String caller = cluster.start("b").raftAddress();

        String advice = "ignoreCluster set to \"" + first + "\"";
        assertThat(stopText("a", asEver)).contains("member 2 of another cluster, at " + caller, advice);
        assertThat(cluster.directory("a").resolve("founder." + first)).isEmptyFile();
        cluster.stop("b");
        assertThatThrownBy(() -> cluster.start("a", asEver)).hasMessageContaining(advice);
        assertThatThrownBy(() -> cluster.start("a", asEver.andThen(builder -> builder.ignoreCluster("abc"))))
                .hasMessageContaining(advice);
        assertThatThrownBy(() -> cluster.builder("a").ignoreCluster("true")).hasMessageContaining("hexadecimal");

        cluster.start("a", asEver.andThen(builder -> builder.ignoreCluster(first)));
        cluster.stop("a");
        cluster.start("b");
        requireOnlyWarned("a", asEver);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSingleCallDuringTheReplayIsJudgedAfterIt(boolean alone) throws Exception {
        Raft<?, ?, ?> raft = cluster.start("a");
        MemberConfiguration<?, ?, ?> settings = new MemberConfiguration<>(new Journal(), Codec.utf8(), Codec.int64());
        settings.raftAddress = "127.0.0.1:0";
        AtomicBoolean replayed = new AtomicBoolean();
        CompletableFuture<StopReason> stopped = new CompletableFuture<>();
        DuplicateClusterDetector check = new DuplicateClusterDetector(
                settings,
                Hosts.directory(raft),
                new PresenceProber(settings, World.real()),
                World.real().clock(),
                Engines.worker(raft),
                replayed::get,
                () -> alone || !replayed.get(),
                stopped::complete);

        Engines.worker(raft).execute(() -> {
            check.calledBy(new Handshake(Handshake.VERSION, 7, 0, 2, 1, raft.id(), "127.0.0.1:1", List.of(), "", ""));
            replayed.set(true);
        });

        Await.until(
                "the call is judged",
                () -> stopped.isDone() || !check.warnings().isEmpty());
        assertThat(stopped.isDone()).isEqualTo(alone);
    }

    @Test
    void theEmptiedFirstMemberOfARecoveredClusterStopsWhateverIdItHad() throws Exception {
        emptiedFounder();
        cluster.stop("b");
        try (StoppedMember survivor = StoppedMember.open(cluster.directory("b"))) {
            survivor.beginNewCluster();
        }
        String address = cluster.start("b").raftAddress();
        cluster.start("c", builder -> builder.join(address));
        cluster.stop("b");
        empty("b");
        assertThat(stopText("b", builder -> builder.raftAddress(address))).contains("ignoreCluster");
    }

    @Test
    void anUnrelatedClusterAtAReusedAddressIsOnlyWarned() throws Exception {
        String address = emptiedFounder();
        requireOnlyWarned("named", builder -> builder.raftAddress(address).clusterName("other"));
        cluster.stop("named");

        cluster.start("moved").close();
        requireOnlyWarned("moved", builder -> builder.raftAddress(address));
        cluster.stop("moved");

        cluster.get("b").close();
        cluster.start("grown", builder -> builder.raftAddress(address));
        cluster.start("learner", builder -> builder.join(address).learner(true));
        cluster.stop("grown");
        requireOnlyWarned("grown", builder -> builder.raftAddress(address));
    }

    /** The founder's volume was not mounted for a while, and another member joined the second cluster. */
    @Test
    void theSecondClusterDoesNotStopTheFirst() throws Exception {
        String address = Cluster.freeAddresses(1).get(0);
        cluster.start("a", builder -> builder.raftAddress(address)).close();
        long founded = System.currentTimeMillis();
        Await.until("ids have a later time", () -> System.currentTimeMillis() > founded + 16);
        cluster.start("unmounted", builder -> builder.raftAddress(address));
        cluster.start("b", builder -> builder.join(address));
        cluster.stop("unmounted");
        requireOnlyWarned("a", builder -> builder.raftAddress(address));
    }

    @Test
    void theFounderOfASecondClusterCannotRestartAsAJoinerOfTheFirst() throws Exception {
        emptiedFounder();
        String other = cluster.get("b").raftAddress();
        cluster.start("a").propose("two").join();
        cluster.stop("a");
        StartException refused =
                catchThrowableOfType(StartException.class, () -> cluster.start("a", builder -> builder.join(other)));
        assertThat(refused.kind()).isEqualTo(StartException.Kind.CONTRADICTION);
        assertThat(refused).hasMessageContaining("join: " + other + " belongs to another cluster than member 1");

        // Silence is no reason to refuse, nor is an address of another cluster beside one of its own.
        String silent = Cluster.freeAddresses(1).get(0);
        Raft<String, Long, Journal> second = cluster.start("a", builder -> builder.join(silent));
        Raft<String, Long, Journal> third = cluster.start("c", builder -> builder.join(second.raftAddress()));
        cluster.stop("a");
        assertThat(cluster.start("a", builder -> builder.join(other, third.raftAddress()))
                        .propose("three")
                        .join())
                .isEqualTo(2);
    }

    @Test
    void aFirstMemberThatHasSwitchedToFoundersJoinsTheOthersWhenItsDirectoryWasEmptied() throws Exception {
        cluster.with(builder -> builder.requestTimeout(Cluster.PATIENCE));
        String[] all = Cluster.freeAddresses(3).toArray(String[]::new);
        cluster.start("a", builder -> builder.raftAddress(all[0]));
        cluster.start("b", builder -> builder.raftAddress(all[1]).join(all));
        cluster.start("c", builder -> builder.raftAddress(all[2]).join(all));
        cluster.get("a").propose("one").join();
        cluster.stop("a");
        empty("a");
        Raft<String, Long, Journal> again =
                cluster.start("a", builder -> builder.raftAddress(all[0]).founders(all));
        assertThat(again.id()).isEqualTo(4);
        assertThat(again.propose("two").join()).isEqualTo(2);
    }
}
