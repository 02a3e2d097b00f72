package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.node.FileDisk;
import dev.coracle.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Joiners, clients, directories and backups that belong to a cluster of another kind. */
@Timeout(90)
@Tag("slow")
class ClusterKindTest {
    private static final ClusterKind SHOP = ClusterKind.application("shop");
    private static final ClusterKind BILLING = ClusterKind.application("billing");

    private Cluster cluster;

    @BeforeEach
    void open(@TempDir Path root) {
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static RaftClient<String, Long> client(ClusterKind kind, String address) {
        return RaftClient.builder(Codec.utf8(), Codec.int64())
                .kind(kind)
                .addresses(address)
                .requestTimeout(Cluster.PATIENCE)
                .open();
    }

    private String storedKind(String name) throws Exception {
        return ClusterIdentityFile.read(new FileDisk(), cluster.directory(name)).kind();
    }

    /** As an older version does when it writes the file. */
    private void forgetKind(String name) throws Exception {
        FileDisk disk = new FileDisk();
        ClusterIdentityFile.read(disk, cluster.directory(name)).withKind("").write(disk, cluster.directory(name));
    }

    @Test
    void aJoinerOfAnotherKindIsRefusedBeforeAnythingIsWritten() throws Exception {
        var shop = cluster.start("shop", builder -> builder.kind(SHOP));

        assertThatThrownBy(() -> cluster.start(
                        "b", builder -> builder.kind(ClusterKind.STORE).join(shop.raftAddress())))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("join", "the application \"shop\"", "a store");
        assertThatThrownBy(() ->
                        cluster.start("b", builder -> builder.kind(BILLING).join(shop.raftAddress())))
                .hasMessageContainingAll("join", "shop", "billing");

        assertThat(cluster.directory("b").resolve("cluster")).doesNotExist();
        assertThat(cluster.start("b", builder -> builder.kind(SHOP).join(shop.raftAddress()))
                        .id())
                .as("the next member ID")
                .isEqualTo(2);
    }

    @Test
    void aJoinerWithoutANameTakesThatOfItsCluster() throws Exception {
        var shop = cluster.start("shop", builder -> builder.kind(SHOP));
        var unnamed =
                cluster.start("b", builder -> builder.join(shop.raftAddress()).learner(true));

        assertThatThrownBy(() ->
                        cluster.start("c", builder -> builder.kind(BILLING).join(unnamed.raftAddress())))
                .hasMessageContainingAll("shop", "billing");
    }

    @Test
    void listedMembersOfTwoKindsFormNoCluster() throws Exception {
        List<Member> two = Cluster.listed(2);
        cluster.startListed(two.get(0), two);

        assertThatThrownBy(() ->
                        cluster.with(builder -> builder.kind(ClusterKind.STORE)).startListed(two.get(1), two))
                .hasMessageContainingAll("an application", "a store");
    }

    @Test
    void clientsMatchByKindAndName() throws Exception {
        var shop = cluster.start("shop", builder -> builder.kind(SHOP));
        for (ClusterKind other : List.of(ClusterKind.STORE, BILLING)) {
            try (var client = client(other, shop.raftAddress())) {
                RaftException refusal = RaftException.of(catchThrowable(client.propose("stray")::join));
                assertThat(refusal.certainty()).isEqualTo(RaftException.Certainty.NOT_DONE);
                assertThat(refusal).hasMessageContainingAll("shop", other.equals(BILLING) ? "billing" : "a store");
            }
        }
        for (ClusterKind same : List.of(SHOP, ClusterKind.APPLICATION)) {
            try (var client = client(same, shop.raftAddress())) {
                client.propose(same.toString()).join();
            }
        }
        assertThat(Cluster.lines(shop)).containsExactly("application:shop", "application");
    }

    /** Two clusters with equal member lists get equal cluster IDs, so only their kinds tell them apart. */
    @Test
    void aBoundClientDoesNotReachAnotherKindAtTheSameAddresses() throws Exception {
        List<Member> two = Cluster.listed(2);
        cluster.startListed(two);
        try (var client = client(ClusterKind.APPLICATION, two.get(0).address())) {
            client.propose("ours").join();
            cluster.stop("a");
            cluster.stop("b");
            for (Member member : two) {
                cluster.start(
                        "store" + member.id(),
                        builder -> builder.kind(ClusterKind.STORE)
                                .raftAddress(member.address())
                                .members(two));
            }
            cluster.get("store1").awaitLeader().join();

            assertThatThrownBy(client.propose("stray", Duration.ofMillis(500))::join)
                    .hasCauseInstanceOf(RaftException.class);

            assertThat(Cluster.lines(cluster.get("store1"))).isEmpty();
        }
    }

    @Test
    void aDirectoryKeepsItsKindAndName() throws Exception {
        cluster.start("a", builder -> builder.kind(SHOP));
        cluster.stop("a");
        byte[] before = Files.readAllBytes(cluster.directory("a").resolve("cluster"));

        assertThatThrownBy(() -> cluster.start("a", builder -> builder.kind(ClusterKind.STORE)))
                .hasMessageContainingAll("dataDirectory", "shop", "a store");
        assertThatThrownBy(() -> cluster.start("a", builder -> builder.kind(BILLING)))
                .hasMessageContainingAll("shop", "billing");
        assertThat(cluster.directory("a").resolve("cluster")).hasBinaryContent(before);

        cluster.start("a");
        assertThat(storedKind("a")).isEqualTo("application:shop");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOldDirectoryGetsOnlyTheKindThatItsDataShow(boolean hasSnapshot) throws Exception {
        var first = cluster.start("a");
        first.propose("one").join();
        first.propose("two").join();
        if (hasSnapshot) {
            first.snapshot().join();
        }
        cluster.stop("a");
        forgetKind("a");

        // This machine reads the data without noticing the mistake.
        cluster.start("a", builder -> builder.kind(ClusterKind.STORE))
                .propose("three")
                .join();
        cluster.stop("a");
        assertThat(storedKind("a")).isEmpty();

        cluster.start("a", builder -> builder.kind(BILLING));
        Await.until("the kind is recorded", () -> isRecorded("a"));
        assertThat(storedKind("a")).isEqualTo("application");
    }

    private boolean isRecorded(String name) {
        try {
            return !storedKind(name).isEmpty();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void everyBackupCarriesTheKind() throws Exception {
        var shop = cluster.start("shop", builder -> builder.kind(SHOP));
        shop.propose("one").join();
        List<ByteArrayOutputStream> backups =
                List.of(new ByteArrayOutputStream(), new ByteArrayOutputStream(), new ByteArrayOutputStream());
        shop.backup(backups.get(0));
        try (ClusterClient operator = ClusterClient.open(List.of(shop.raftAddress()))) {
            operator.backup(backups.get(1));
        }
        cluster.stop("shop");
        try (StoppedMember stopped = StoppedMember.open(cluster.directory("shop"))) {
            stopped.backup(backups.get(2));
        }
        for (int i = 0; i < backups.size(); i++) {
            StoppedMember.restore(new ByteArrayInputStream(backups.get(i).toByteArray()), cluster.directory("r" + i));
            assertThat(storedKind("r" + i)).isEqualTo("application:shop");
        }
        byte[] damaged = backups.get(0).toByteArray();
        damaged[damaged.length - 5] ^= 1;
        assertThatThrownBy(() -> StoppedMember.restore(new ByteArrayInputStream(damaged), cluster.directory("damaged")))
                .isInstanceOf(IOException.class);
    }

    /** Both files were written by the first version that recorded a kind. */
    @Test
    void theFirstFilesWithAKindAreRead() throws Exception {
        Path fixtures = Path.of("src/test/resources/kind-1");
        if (Boolean.getBoolean("coracle.write.fixtures")) {
            var shop = cluster.start("shop", builder -> builder.kind(SHOP));
            shop.propose("one").join();
            try (OutputStream out =
                    Files.newOutputStream(Files.createDirectories(fixtures).resolve("backup"))) {
                shop.backup(out);
            }
            Files.copy(cluster.directory("shop").resolve("cluster"), fixtures.resolve("cluster"));
        }
        try (InputStream backup = Files.newInputStream(fixtures.resolve("backup"))) {
            StoppedMember.restore(backup, cluster.directory("restored"));
        }

        assertThat(ClusterIdentityFile.read(new FileDisk(), fixtures).kind()).isEqualTo("application:shop");
        assertThat(storedKind("restored")).isEqualTo("application:shop");
        assertThat(Cluster.lines(cluster.start("restored"))).containsExactly("one");
    }

    @Test
    void nothingIsReadBehindABackupWithoutAKind() throws Exception {
        cluster.start("a").propose("one").join();
        cluster.stop("a");
        forgetKind("a");
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        try (StoppedMember stopped = StoppedMember.open(cluster.directory("a"))) {
            stopped.backup(backup);
        }
        InputStream stream = new ByteArrayInputStream(Arrays.copyOf(backup.toByteArray(), backup.size() + 20));

        StoppedMember.restore(stream, cluster.directory("restored"));

        assertThat(stream.available()).isEqualTo(20);
        assertThat(storedKind("restored")).isEmpty();
    }
}
