package dev.coracle;

import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.PendingTimer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Effects through restores and deletions, in a cluster of an earlier release and in a new one. */
@Timeout(120)
@Tag("slow")
@ParameterizedClass
@ValueSource(ints = {7, 10})
class EffectsInOperationsTest {
    private final int level;
    private final Set<String> published = ConcurrentHashMap.newKeySet();
    private volatile CompletableFuture<?> database = CompletableFuture.completedFuture(true);
    private Hosts hosts;
    private HostClient client;

    EffectsInOperationsTest(int level) {
        this.level = level;
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        hosts = new Hosts(directory).withShortElectionTimeout();
        if (level == 7) {
            try (InputStream backup = getClass().getResourceAsStream("/effects-2/backup")) {
                StoppedHost.restore(hosts.directory(1), StoppedHost.Source.host(backup));
            }
        }
        hosts.start(
                1,
                hosts.alone(1)
                        .clusterName("fixture")
                        .type(Scripted.TYPE)
                        .publisher(
                                Scripted.NEWS,
                                events -> database.thenRun(() ->
                                        events.forEach(event -> published.add(event.group() + " " + event.value())))));
        client = open(1, Hosts.PATIENCE);
        create("buyer", "shop");
    }

    private HostClient open(int host, Duration timeout) {
        return HostClient.builder()
                .addresses(hosts.address(host))
                .requestTimeout(timeout)
                .open();
    }

    @AfterEach
    void close() {
        client.close();
        hosts.close();
    }

    private void create(String... groups) {
        Stream.of(groups).forEach(group -> client.create(group, Scripted.TYPE).join());
    }

    private void propose(String group, String command) {
        client.client(group, Scripted.TYPE).propose(command).join();
    }

    private long count(String group, String prefix) {
        return client.client(group, Scripted.TYPE).query(prefix).join();
    }

    private EffectsStatus status(String group) {
        return client.effects(group).status().join();
    }

    private void pay(String from, String to) {
        propose(from, "send " + to + " - paid");
        until("the payment", () -> status(from).backlogs().isEmpty());
    }

    private Supplier<GroupRestore> backup() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        client.backup(out);
        return () -> GroupRestore.ofHosts(new ByteArrayInputStream(out.toByteArray()));
    }

    @Test
    void effectsAreRecordedWithoutAnOperatorsRequest() {
        pay("buyer", "shop");
        until("effects are recorded", () -> status("buyer").recorded());
        pay("buyer", "shop");
        assertThat(count("shop", "paid")).isEqualTo(2);
    }

    @Test
    void aCopyHoldsAllItsEffectsUntilItsRelease() throws IOException {
        database = new CompletableFuture<>();
        propose("buyer", "emit old");
        client.restore(backup().get().only("buyer").as("copy"));
        database.complete(null);
        propose("copy", "send shop - direct;after rent 0 send shop - rent");
        pay("buyer", "shop");
        assertThat(status("copy").copyHeld()).isTrue();
        assertThat(status("copy").backlogs())
                .hasSize(2)
                .allMatch(backlog -> backlog.problem().contains("is a copy"));
        assertThat(client.effects("copy").timers(5).join())
                .extracting(PendingTimer::name)
                .containsExactly("rent");
        assertThat(client.effects("copy")
                        .countEvents("news", status("copy").backlogs().get(0).newest())
                        .join())
                .isEqualTo(1);
        assertThat(count("shop", "")).isEqualTo(1);

        client.effects("copy").releasePublishers().join();
        until("all effects", () -> count("shop", "") == 3 && published.contains("copy old"));
    }

    @Test
    void aReplacedSenderDoesNotReachTheRestoredRecipient() throws IOException {
        pay("buyer", "shop");
        var backup = backup();
        var unused = client.client("shop", Scripted.TYPE).propose("crash");
        Hosts.awaitStop(hosts.get(1), "shop");
        propose("buyer", "send shop - late");
        client.restore(backup.get().only("buyer", "shop").replacing());
        pay("buyer", "shop");
        assertThat(count("shop", "late")).isZero();
        assertThat(client.gaps().join().gaps()).isEmpty();
    }

    @Test
    void allGapsAreReportedWithoutAMessageAndAcceptedAtOnce() throws IOException {
        create("supplier", "stranger");
        pay("buyer", "shop");
        pay("shop", "supplier");
        var backup = backup();
        pay("buyer", "shop");
        pay("shop", "supplier");
        pay("shop", "stranger");
        client.restore(backup.get().only("shop").replacing());

        until(
                "the warning",
                () -> hosts.get(1)
                        .status("buyer")
                        .orElseThrow()
                        .warnings()
                        .toString()
                        .contains("have a gap"));
        assertThat(client.gaps().join().gaps())
                .extracting(gap -> gap.sender() + ">" + gap.recipient())
                .containsExactly("buyer>shop", "shop>stranger", "shop>supplier");
        if (level == 7) {
            propose("shop", "send stranger - waits");
        }
        assertThat(client.acceptGaps().join().gaps()).hasSize(3);
        assertThat(client.gaps().join().gaps()).isEmpty();
        pay("buyer", "shop");
        pay("shop", "supplier");
        pay("shop", "stranger");
        assertThat(List.of(count("shop", "paid"), count("supplier", "paid"), count("stranger", "paid")))
                .containsExactly(2L, 3L, 2L);
    }

    @Test
    void messagesFlowInHostsThatWereFoundedAgainFromTheSameList() throws Exception {
        pay("buyer", "shop");
        var backup = backup();
        for (int life = 2; life <= 3; life++) {
            client.close();
            hosts.close();
            hosts.start(
                    2,
                    hosts.alone(2)
                            .dataDirectory(hosts.directory(life))
                            .members(List.of(Member.voter(1, hosts.address(2))))
                            .type(Scripted.TYPE));
            client = open(2, Hosts.PATIENCE);
            if (life == 2) {
                create("earlier");
            }
            client.restore(backup.get().only("buyer", "shop"));
            pay("buyer", "shop");
            assertThat(count("shop", "paid")).isEqualTo(life);
            backup = backup();
        }
    }

    /** Starts the second host, which is a cluster of its own, with or without two shards. */
    private void restartWithShards(boolean declared) throws Exception {
        client.close();
        hosts.close();
        RaftHostBuilder host = hosts.alone(2).type(Scripted.TYPE);
        hosts.start(2, declared ? host.shards("carts", Scripted.TYPE, 2) : host);
        hosts.get(2).awaitLeaders(Hosts.PATIENCE).join();
        client = open(2, Hosts.PATIENCE);
    }

    private void createShardsAgain() throws Exception {
        restartWithShards(false);
        client.delete("carts").join();
        restartWithShards(true);
        client.create("carts", Scripted.TYPE).join();
    }

    @Test
    void aShardThatIsRestoredIntoALaterSetHasNoGapToItself() throws Exception {
        restartWithShards(true);
        String payments = "send carts a paid;send carts b paid;send carts c paid;send carts d paid";
        propose("carts/1", payments);
        until("the payments", () -> status("carts/1").backlogs().isEmpty());
        long own = count("carts/1", "paid");
        assertThat(own).isPositive();
        var backup = backup();
        createShardsAgain();

        client.restore(backup.get().only("carts/1").replacing());
        propose("carts/1", payments);

        assertThat(client.gaps().join().gaps()).noneMatch(gap -> gap.recipient().equals("carts/1"));
        until("the next payments", () -> count("carts/1", "paid") == 2 * own);
    }

    @Test
    void aClientThatAsksAgainReachesShardsThatAnotherHasCreatedAgain() throws Exception {
        restartWithShards(true);
        try (HostClient other = open(2, Hosts.PATIENCE)) {
            var old = other.shards("carts", Scripted.TYPE);
            old.all().forEach(shard -> shard.propose("plain").join());
            createShardsAgain();

            assertThat(old.of("a")
                            .query("plain")
                            .handle((count, failure) -> String.valueOf(failure))
                            .join())
                    .contains("obtain a new client");
            assertThat(other.shards("carts", Scripted.TYPE).all())
                    .map(shard -> shard.query("plain").join())
                    .containsExactly(0L, 0L);
        }
    }

    @Test
    void aDeletionRefusesCommandsAndLetsTheEffectsLeave() {
        database = new CompletableFuture<>();
        propose("buyer", "emit last;send shop - paid");
        CompletableFuture<DeletionReport> deletion = client.deleteAndReport("buyer");
        until(
                "the refusal",
                () -> client.client("buyer", Scripted.TYPE)
                        .propose("plain")
                        .handle((result, failure) -> String.valueOf(failure))
                        .join()
                        .contains("is being deleted"));
        database.complete(null);
        assertThat(deletion.join().lines()).isEmpty();
        assertThat(published).contains("buyer last");
        assertThat(count("shop", "paid")).isEqualTo(1);
    }

    @Test
    void aDeletionReturnsNoMessageThatTheGroupHasApplied() throws Exception {
        pay("buyer", "shop");
        Scripted.gate = new CompletableFuture<>();
        try {
            // The buyer stops after the shop has taken the message, and before the shop acknowledges it.
            propose("buyer", "send shop - wait");
            until("the delivery", () -> Scripted.gate.getNumberOfDependents() > 0);
            hosts.get(1).replica("buyer").orElseThrow().close();
        } finally {
            Scripted.gate.complete(true);
        }
        until("the message", () -> count("shop", "wait") == 1);

        try (HostClient impatient = open(1, Duration.ofSeconds(4))) {
            assertThat(impatient
                            .delete("shop")
                            .handle((result, failure) -> String.valueOf(failure))
                            .join())
                    .contains("could be returned to [buyer]");
        }
        hosts.get(1).restart("buyer").join();
        assertThat(client.deleteAndReport("shop").join().lines()).isEmpty();
        assertThat(status("buyer").backlogs()).isEmpty();
        assertThat(status("buyer").returned()).isZero();
        assertThat(status("buyer").timers()).isZero();
    }

    @Test
    void aPlainDeletionKeepsAMessageWhoseRecipientIsDown() {
        pay("buyer", "shop");
        hosts.get(1).replica("shop").orElseThrow().close();
        propose("buyer", "send shop - late");

        try (HostClient impatient = open(1, Duration.ofSeconds(4))) {
            assertThat(impatient
                            .delete("buyer")
                            .handle((result, failure) -> String.valueOf(failure))
                            .join())
                    .contains("could not deliver messages to shop");
        }
        hosts.get(1).restart("shop").join();
        until("the message", () -> count("shop", "late") == 1);
        assertThat(client.delete("buyer").join()).isTrue();
    }

    @Test
    void aPlainDeletionKeepsHeldEventsExceptInACopy() throws IOException {
        database = new CompletableFuture<>();
        propose("buyer", "emit held");
        var backup = backup();
        client.restore(backup.get().only("buyer").as("copy"));
        client.restore(backup.get().only("buyer").replacing());

        assertThat(hosts.get(1).delete("copy").join()).isTrue();
        assertThat(hosts.get(1)
                        .delete("buyer")
                        .handle((result, failure) -> String.valueOf(failure))
                        .join())
                .contains("could not deliver events of");
        database.complete(null);
        client.effects("buyer").releasePublishers().join();
        assertThat(hosts.get(1).delete("buyer").join()).isTrue();
    }

    @Test
    void aDeletionSaysWhatCannotLeave() throws IOException {
        propose("buyer", "other stuck;after t 9000000 never");
        client.restore(backup().get().only("buyer").replacing());
        assertThat(client.deleteAndReport("buyer").join().lines().toString())
                .contains("dropped events of other: 1", "dropped timers: 1");

        var unused = client.client("shop", Scripted.TYPE).propose("crash");
        Hosts.awaitStop(hosts.get(1), "shop");
        assertThat(client.deleteAndReport("shop").join().unanswered()).containsExactly("shop");
    }

    @Test
    void aDeletionWaitsForRefusedMessagesAndLimitsLaterComparisons() throws IOException {
        propose("shop", "plain");
        client.restore(backup().get().only("shop").as("slow"));
        pay("buyer", "slow");
        propose("buyer", "send slow - refuse");

        CompletableFuture<DeletionReport> deletion = client.deleteAndReport("buyer");
        until(
                "the refusal",
                () -> client.client("buyer", Scripted.TYPE)
                        .propose("plain")
                        .handle((result, failure) -> failure != null)
                        .join());
        assertThat(client.gaps().join().hasGoneGroups()).isFalse();
        client.effects("slow").releasePublishers().join();

        assertThat(deletion.join().lines()).isEmpty();
        assertThat(client.gaps().join().hasGoneGroups()).isTrue();
    }

    @Test
    void aReturnForADeletedSenderDoesNotReachItsSuccessor() throws IOException {
        // A copy holds the return for as long as the test needs.
        propose("shop", "plain");
        client.restore(backup().get().only("shop").as("slow"));
        propose("buyer", "send slow - refuse");
        until("the return", () -> !status("slow").backlogs().isEmpty());
        try (HostClient impatient = open(1, Duration.ofSeconds(10))) {
            assertThat(impatient.deleteAndReport("buyer").join().lines().toString())
                    .contains("slow had refused messages and not returned them yet: 1");
        }
        create("buyer");
        client.effects("slow").releasePublishers().join();
        until("the return is gone", () -> status("slow").backlogs().isEmpty());
        assertThat(count("buyer", "returned")).isZero();
    }
}
