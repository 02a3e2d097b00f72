package dev.coracle.lab.integration;

import static dev.coracle.lab.integration.TillParticipant.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Hosts of a release and of this version run two shards of entities. Each version leads one shard, serves the other's client, and exchanges
 * messages with the other shard. The leaders then swap, and finish each other's parked work, blocked messages, tasks and events. Finally all hosts
 * are upgraded and rolled back, and the release finishes the work that this version has left. Both versions also
 * maintain one index, search it, and wait for changes throughout.
 */
@Tag("long")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MixedEntitiesTest {
    private static final List<String> SHARDS = List.of("accounts/0", "accounts/1");
    private static final String KEPT_RESULTS = "500 there are only 500 cents";

    /** Two accounts in different shards, and the version whose client has created their work. */
    private record Pair(String payer, String payee, Side caller) {}

    @TempDir
    Path folder;

    private final List<String> addresses = Ports.addresses(3);
    private final AccountParticipant current = new AccountParticipant();
    private final List<Pair> allPairs = new ArrayList<>();
    private Process process;
    private Side released;
    private HostClient operator;
    private int keys;

    /** The accounts that have a pending task. */
    private final List<String> depositors = new ArrayList<>();

    @AfterEach
    void end() throws InterruptedException {
        process.destroyForcibly().waitFor();
        current.close();
        if (operator != null) {
            operator.close();
        }
    }

    @ParameterizedTest
    @Tag("every-commit")
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void eachVersionFinishesTheWorkOfTheOther(Path version) throws Exception {
        startCluster(version, false);
        released.perform("stop", addresses.get(1));
        start(current, 2, "", 0);

        // Hosts rebalance their leaders after a change, so this may have to be repeated.
        Await.until("the chosen hosts have led throughout", () -> {
            List<Long> terms = lead(1, 2);
            List<Pair> pairs = createWork();
            boolean stable = terms().equals(terms);
            terms = lead(2, 1);
            finishWork(pairs);
            return stable && terms().equals(terms);
        });

        for (int id : List.of(1, 3)) {
            released.perform("stop", addresses.get(id - 1));
            start(current, id, "", 0);
        }
        lead(1, 2);
        List<Pair> pairs = createWork();
        // One host goes back with checkpoints of this version, and the others with its entries.
        SHARDS.forEach(shard -> operator.snapshot(shard, 2).join());
        rollBack(0, current);
        lead(2, 1);
        finishWork(pairs);

        rollBack(Till.FUTURE.toEpochMilli() - System.currentTimeMillis(), released);
        for (Pair pair : allPairs) {
            awaitDescription(pair.payer, "431 [] []");
            assertEventsMatchBookings(pair.payer);
        }
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void releasedClientsWorkAtLevel11(Path version) throws Exception {
        startCluster(version, true);
        finishWork(createWork());
    }

    /** The two versions take turns to deploy the revisions of {@link Parcels} on one directory. */
    @ParameterizedTest
    @Tag("every-commit")
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void eachVersionContinuesTheRevisionsAndIndexesOfTheOther(Path version) throws Exception {
        startRelease(version, ParcelParticipant.class);
        try (ParcelParticipant parcels = new ParcelParticipant()) {
            deployInTurn(released, parcels, folder.resolve("release first").toString());
            deployInTurn(parcels, released, folder.resolve("release second").toString());
        }
    }

    private void deployInTurn(Side first, Side second, String directory) throws Exception {
        String address = addresses.get(0);
        // A directory that this version founded would not admit the release.
        released.perform("start", address, directory, "V1");
        released.perform("stop");
        for (int revision = 1; revision <= 3; revision++) {
            Side side = revision == 2 ? second : first;
            side.perform("start", address, directory, "V" + revision);
            side.perform("accept", revision + "-ann", "ann");
            side.perform("accept", revision + "-bob", "bob");
            side.perform("stop");
        }

        second.perform("start and publish", address, directory);
        assertThat(second.perform("events", "6").split(","))
                .containsExactly(
                        "1-ann 2000000",
                        "1-bob 2000000",
                        "2-ann 2000000",
                        "2-bob 2000000",
                        "3-ann 2000000",
                        "3-bob 2000000");
        second.perform("send", "1-ann");
        second.perform("accept", "4-ann", "ann");
        second.perform("stop");

        for (Side side : List.of(first, second)) {
            side.perform("start", address, directory, "V3");
            assertThat(side.perform("search status", "SENT")).isEqualTo("[1-ann 2000001]");
            assertThat(side.perform("search customer", "ann"))
                    .isEqualTo("[1-ann 2000001, 2-ann 2000000, 3-ann 2000000, 4-ann 2000000]");
            side.perform("stop");
        }
    }

    /** Starts three hosts on the release, or on this version. */
    private void startCluster(Path version, boolean isNew) throws Exception {
        startRelease(version, AccountParticipant.class);
        onBothSides("enable tasks");
        onBothSides("enable index");
        for (int id = 1; id <= addresses.size(); id++) {
            start(isNew ? current : released, id, id == 1 ? "" : addresses.get(0), 0);
        }
        onBothSides("connect", addresses.get(0));
        operator = HostClient.builder()
                .addresses(addresses)
                .requestTimeout(PATIENCE)
                .open();
        Await.until("three replicas", () -> operator.placement().join().isSettled());
    }

    private void startRelease(Path version, Class<? extends Side> participant) throws Exception {
        process = Released.start(version, participant);
        released = Side.in(process);
        assertThat(released.perform("origin")).contains("/" + version.getFileName() + "/");
    }

    private void start(Side side, int id, String join, long aheadMillis) throws Exception {
        side.perform("start", addresses.get(id - 1), folder.resolve("host" + id).toString(), join, "" + aheadMillis);
    }

    /** Stops all hosts, and starts them on the release with a clock that is ahead by the given time. */
    private void rollBack(long aheadMillis, Side running) throws Exception {
        for (String address : addresses) {
            running.perform("stop", address);
        }
        for (int id = 1; id <= addresses.size(); id++) {
            start(released, id, "", aheadMillis);
        }
    }

    /** Leaves each shard with a pending timer, unpublished events, parked work of each kind, and a blocked message. */
    private List<Pair> createWork() throws Exception {
        onBothSides("break");
        List<Pair> pairs = List.of(new Pair(newKey(0), newKey(1), current), new Pair(newKey(1), newKey(0), released));
        for (Pair pair : pairs) {
            pair.caller.perform("open", pair.payer);
            pair.caller.perform("open", pair.payee);
            assertThat(pair.caller.perform("use keys", pair.payer)).isEqualTo(KEPT_RESULTS);
            pair.caller.perform("create work", pair.payer, pair.payee);
        }
        awaitParked(pairs);
        allPairs.addAll(pairs);
        for (Pair pair : pairs) {
            onBothSides("begin wait", pair.payer, "423");
        }
        startTask(newKey(0), current);
        startTask(newKey(1), released);
        return pairs;
    }

    private void startTask(String key, Side caller) throws Exception {
        caller.perform("open", key);
        caller.perform("start task", key);
        Await.until("the first attempt for " + key, () -> !taskKeys(key).isEmpty());
        depositors.add(key);
    }

    /** Returns the idempotency keys with which the two versions have attempted an account's task. */
    private List<String> taskKeys(String key) throws Exception {
        return Stream.of(released.perform("task key", key), current.perform("task key", key))
                .filter(taskKey -> !taskKey.isEmpty())
                .distinct()
                .toList();
    }

    private void awaitParked(List<Pair> pairs) throws Exception {
        for (Pair pair : pairs) {
            awaitDescription(pair.payer, "279 [fragile, later] [REFUND 0, TIMER 0]");
            awaitDescription(pair.payee, "1 [] [MESSAGE 1]");
        }
    }

    private void finishWork(List<Pair> pairs) throws Exception {
        awaitParked(pairs);
        onBothSides("fix");
        onBothSides("retry");
        for (Pair pair : pairs) {
            awaitDescription(pair.payer, "423 [later] []");
            awaitDescription(pair.payee, "97 [] []");
            for (Side side : List.of(released, current)) {
                assertThat(side.perform("use keys", pair.payer)).isEqualTo(KEPT_RESULTS);
                assertThat(side.perform("rows", pair.payer)).endsWith(" [payee:" + pair.payee + "]");
                assertThat(side.perform("rows", pair.payee)).isEqualTo("[64, 32, 1] []");
                assertThat(side.perform("end wait", pair.payer)).isEqualTo("423");
            }
            assertEventsMatchBookings(pair.payer);
            assertEventsMatchBookings(pair.payee);
        }
        for (String key : depositors) {
            awaitDescription(key, "256 [] []");
            assertThat(taskKeys(key)).hasSize(1);
        }
        depositors.clear();
        SHARDS.forEach(shard ->
                assertThat(operator.verify(shard, PATIENCE).join().problems()).isEmpty());
    }

    private void awaitDescription(String key, String expected) throws Exception {
        for (Side side : List.of(released, current)) {
            Await.until(
                    key + " is " + expected, () -> side.perform("describe", key).equals(expected));
            awaitIndexes();
            String cents = expected.substring(0, expected.indexOf(' '));
            assertThat(side.perform("search", cents).split(",")).contains(key);
        }
    }

    private void awaitIndexes() {
        for (Member host : operator.members().join()) {
            ParcelParticipant.awaitIndexes(() -> operator.status(host).join());
        }
    }

    /** An event that both versions have published counts once only if they agree on its id, source and time. */
    private void assertEventsMatchBookings(String key) throws Exception {
        for (String shard : SHARDS) {
            Await.until(
                    shard + " publishes its events",
                    () -> operator.effects(shard).status().join().backlogs().isEmpty());
        }
        Set<String> newestFirst = new TreeSet<String>().descendingSet();
        for (Side side : List.of(released, current)) {
            newestFirst.addAll(List.of(side.perform("events", key).split(",", -1)));
        }
        newestFirst.remove("");
        List<String> amounts = newestFirst.stream()
                .map(event -> event.substring(event.indexOf('=') + 1))
                .toList();
        assertThat(current.perform("rows", key)).startsWith(amounts + " ");
    }

    private String newKey(int shard) {
        var shards = operator.shards(Account.TYPE.name(), Account.TYPE.groupType());
        return Stream.generate(() -> "k" + keys++)
                .filter(key -> shards.indexOf(key) == shard)
                .findFirst()
                .orElseThrow();
    }

    /** Makes the given hosts the leaders of the shards, and returns the terms in which they lead. */
    private List<Long> lead(long... hostIds) throws Exception {
        for (int i = 0; i < hostIds.length; i++) {
            String shard = SHARDS.get(i);
            long hostId = hostIds[i];
            Await.until(
                    "host " + hostId + " leads " + shard,
                    () -> operator.transferLeadership(shard, hostId)
                            .handle((done, failure) -> failure == null)
                            .join());
        }
        return terms();
    }

    private List<Long> terms() {
        return operator.status().join().groups().stream()
                .filter(group -> SHARDS.contains(group.name()))
                .map(group -> group.term())
                .toList();
    }

    private void onBothSides(String... order) throws Exception {
        released.perform(order);
        current.perform(order);
    }
}
