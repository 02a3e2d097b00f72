package dev.coracle.lab.integration;

import static dev.coracle.lab.integration.TillParticipant.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.ClusterClient;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.server.testing.NeedsReleases;
import dev.coracle.server.testing.Released;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Four hosts of a release and of this version run two groups with effects and three replicas. Each version leads the
 * catalogue and each group, and sends the other its messages, a replica with pending effects, and a backup. Then all hosts are upgraded,
 * and go back to the release, which finishes what is pending.
 */
@Tag("long")
@Tag("every-commit")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MixedEffectsTest {
    /** A host, and the version that runs it at the moment. */
    private final class Seat {
        final String address = Ports.addresses(1).get(0);
        final String directory = Files.createTempDirectory(folder, "host").toString();
        Side side;

        Seat(Side side) throws IOException {
            this.side = side;
        }

        long id() {
            return seats.indexOf(this) + 1L;
        }

        String perform(String verb, Object... arguments) throws Exception {
            return side.perform(order(verb, arguments));
        }

        /** Sends this host a request with the other version's client. */
        String ask(String verb, Object... arguments) throws Exception {
            return other(side).perform(order(verb, arguments));
        }

        private String[] order(String verb, Object[] arguments) {
            return Stream.concat(Stream.of(verb, address), Stream.of(arguments).map(String::valueOf))
                    .toArray(String[]::new);
        }
    }

    /** What a group must have. */
    private final class Group {
        final String name;
        final String asRecipient;
        final List<Long> events = new ArrayList<>();
        long sum;
        int keys;

        /** Each leaves a timer, a returned message, and a message for a group that does not exist yet. */
        int rounds;

        Group(String name, String asRecipient) {
            this.name = name;
            this.asRecipient = asRecipient;
        }

        void propose(Seat seat, String command) throws Exception {
            seat.ask("propose", name, command, keys++);
        }

        void send(Seat seat, long number, String recipient) throws Exception {
            propose(seat, "send " + number + " " + recipient);
            sum -= number;
        }

        void expectAdded(long number) {
            sum += number;
            events.add(sum);
        }

        void awaitAdded(long number) throws Exception {
            expectAdded(number);
            Await.until(
                    name + " has the sum " + sum,
                    () -> seats.get(0).perform("sum", name).equals("" + sum));
        }
    }

    @TempDir
    Path folder;

    private final List<Seat> seats = new ArrayList<>();
    private final TillParticipant current = new TillParticipant();
    private final Group shard = new Group("tills/0", "tills key");
    private final Group tenant = new Group("t-acme", "t-acme");
    private final List<Group> groups = List.of(shard, tenant);
    private Process process;
    private Side released;
    private HostClient operator;
    private ClusterClient root;

    @AfterEach
    void end() throws InterruptedException {
        process.destroyForcibly().waitFor();
        current.close();
        if (root != null) {
            root.close();
            operator.close();
        }
    }

    @ParameterizedTest
    @MethodSource("dev.coracle.server.testing.Released#newest")
    @NeedsReleases
    void effectsAndMovesWorkUnderEitherVersionAndARollbackSucceeds(Path version) throws Exception {
        process = Released.start(version, TillParticipant.class);
        released = Side.in(process);
        assertThat(released.perform("origin", "")).contains("/" + version.getFileName() + "/");
        Seat first = add(released);
        operator = HostClient.builder()
                .addresses(first.address)
                .requestTimeout(PATIENCE)
                .open();
        root = ClusterClient.builder()
                .addresses(first.address)
                .requestTimeout(PATIENCE)
                .open();
        Seat second = add(current);
        Seat third = add(released);
        first.ask("create", tenant.name);
        Await.until("three replicas", () -> operator.placement().join().isSettled());
        operator.pauseMoves().join();
        Seat fourth = add(current);

        runUnder(first, second, third, fourth);
        runUnder(second, first, fourth, third);

        for (Seat seat : List.of(first, third)) {
            seat.perform("stop");
            seat.side = current;
            seat.perform("start", seat.directory, "");
        }
        runUnder(first, second, third, fourth);

        // One host goes back with snapshots of this version, and the others with its entries.
        current.perform("block events", "");
        useEffects(shard, tenant, first);
        Member host = root.members().join().get(1);
        root.snapshot(host).join();
        groups.forEach(group -> operator.snapshot(group.name, host.id()).join());
        goBack();
        assertReleaseFinishesAll(first);
    }

    private Seat add(Side side) throws Exception {
        Seat seat = new Seat(side);
        seat.perform("start", seat.directory, seats.isEmpty() ? "" : seats.get(0).address);
        seats.add(seat);
        return seat;
    }

    /** The leader has the catalogue and the shard, which moves, and its partner leads the tenant. */
    private void runUnder(Seat leader, Seat partner, Seat source, Seat target) throws Exception {
        Await.until("the catalogue's leader", () -> succeeds(root.transferLeadership(leader.id())));
        // Hosts spread their leaders after a change, so this may have to be repeated.
        Await.until("the same hosts have led throughout", () -> {
            lead(shard, leader);
            lead(tenant, partner);
            List<String> terms = terms(leader, partner);
            useEffects(shard, tenant, leader);
            useEffects(tenant, shard, partner);
            assertSettled();
            return !terms.contains("") && terms(leader, partner).equals(terms);
        });

        onBothSides("block events");
        useEffects(shard, tenant, partner);
        moveBySnapshot(leader, source, target);
        assertOtherVersionRestoresABackupOf(leader);
        lead(shard, target);
        onBothSides("unblock events");
        assertSettled();

        leader.ask("create", "t-brief");
        assertThat(leader.ask("propose", "t-brief", "add 1", "key")).isEqualTo("1");
        leader.ask("delete", "t-brief");
    }

    private void useEffects(Group group, Group recipient, Seat seat) throws Exception {
        group.propose(seat, "add 1");
        group.awaitAdded(1);
        assertThat(seat.perform("propose", group.name, "add 1", 0))
                .as("the result that the first key has kept")
                .isEqualTo(group.equals(shard) ? "1" : "5");
        group.propose(seat, "at 0 due 2");
        group.awaitAdded(2);
        group.send(seat, 4, recipient.asRecipient);
        recipient.awaitAdded(4);
        group.send(seat, 13, recipient.asRecipient);
        group.awaitAdded(13);
        group.send(seat, 1, "future");
        group.propose(seat, "at " + Till.FUTURE.toEpochMilli() + " round" + group.rounds++ + " 100");
    }

    private void moveBySnapshot(Seat leader, Seat source, Seat target) throws Exception {
        lead(shard, leader);
        long covered = operator.snapshot(shard.name, leader.id()).join();
        Await.until("the log is cut", () -> Long.parseLong(leader.perform("first index", shard.name)) >= covered - 1);
        leader.ask("move", shard.name, source.id(), target.id());
        Await.until("the move ends", () -> leader.ask("hosts", shard.name).equals("[1, 2, " + target.id() + "]"));
        assertThat(leader.ask("verify", shard.name)).isEqualTo("[]");
    }

    private void assertOtherVersionRestoresABackupOf(Seat seat) throws Exception {
        Path backup = folder.resolve("backup");
        seat.ask("backup", backup);
        Seat restored = new Seat(other(seat.side));
        restored.perform("restore", backup, restored.directory);
        restored.perform("start", restored.directory, "");
        for (Group group : groups) {
            assertThat(restored.perform("sum", group.name)).isEqualTo("" + group.sum);
            assertThat(restored.ask("pending", group.name))
                    .startsWith(group.rounds + " " + group.keys + " ")
                    .contains("sums ", "future " + group.rounds);
        }
        restored.perform("stop");
    }

    private void goBack() throws Exception {
        for (Seat seat : seats) {
            seat.perform("stop");
            seat.side = released;
        }
        released.perform("start later hosts in the future", "");
        for (Seat seat : seats) {
            seat.perform("start", seat.directory, "");
        }
    }

    private void assertReleaseFinishesAll(Seat seat) throws Exception {
        for (Group group : groups) {
            for (int i = 0; i < group.rounds; i++) {
                group.expectAdded(100);
            }
            Await.until(
                    "nothing is pending", () -> seat.ask("pending", group.name).matches("0 .* \\[]"));
            assertEventsAndReplicas(group);
        }
        assertThat(seat.ask("propose", "future", "add 0", "key")).isEqualTo("" + (shard.rounds + tenant.rounds));
    }

    private void assertSettled() throws Exception {
        for (Group group : groups) {
            String pending = group.rounds + " " + group.keys + " " + group.rounds + " [future " + group.rounds + "]";
            for (Side side : List.of(released, current)) {
                Await.until(
                        group.name + " has " + pending,
                        () -> side.perform("pending", seats.get(0).address, group.name)
                                .equals(pending));
            }
            assertEventsAndReplicas(group);
        }
    }

    /** An event that both versions have published counts once only if they agree on all of it. */
    private void assertEventsAndReplicas(Group group) throws Exception {
        Set<String> events = new TreeSet<>();
        for (Side side : List.of(released, current)) {
            events.addAll(List.of(side.perform("events", "", group.name).split(",", -1)));
        }
        events.remove("");
        assertThat(events)
                .map(event -> Long.parseLong(event.substring(event.indexOf('=') + 1)))
                .as(group.name)
                .isEqualTo(group.events);
        assertThat(seats.get(0).ask("verify", group.name)).isEqualTo("[]");
    }

    private void lead(Group group, Seat seat) throws Exception {
        Await.until("the leader of " + group.name, () -> succeeds(operator.transferLeadership(group.name, seat.id())));
    }

    private List<String> terms(Seat leader, Seat partner) throws Exception {
        return List.of(leader.perform("term as leader", shard.name), partner.perform("term as leader", tenant.name));
    }

    private void onBothSides(String verb) throws Exception {
        released.perform(verb, "");
        current.perform(verb, "");
    }

    private Side other(Side side) {
        return side.equals(released) ? current : released;
    }

    private static boolean succeeds(CompletableFuture<?> request) {
        return request.handle((result, failure) -> failure == null).join();
    }
}
