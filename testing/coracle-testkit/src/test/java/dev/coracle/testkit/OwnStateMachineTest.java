package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.ClientSession;
import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import dev.coracle.testkit.history.Model;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses the testkit as an application would: through the public API only, and with a state machine of its own. */
class OwnStateMachineTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    /** A list of guests. Commands have no results. */
    static final class GuestList implements StateMachine<String, Void> {
        private final List<String> guests = new ArrayList<>();

        @Override
        public Void apply(String guest) {
            guests.add(guest);
            return null;
        }

        @Override
        public PinnedState snapshot() {
            byte[] text = String.join("\n", guests).getBytes(StandardCharsets.UTF_8);
            return out -> out.write(text);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            guests.clear();
            new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().forEach(guests::add);
        }
    }

    private interface OtherMachine extends StateMachine<String, Void> {}

    private final List<String> states = new ArrayList<>();
    private final List<String> diary = new ArrayList<>();
    private final SimulatedCluster<String, Void> cluster = new SimulatedCluster<>(
            5,
            GuestList::new,
            Codec.utf8(),
            Codec.nothing(),
            builder -> builder.snapshotEntries(20).snapshotFormatter(machine -> {
                String text = ((GuestList) machine).guests.toString();
                states.add(text);
                return text;
            }));

    @AfterEach
    void close() {
        cluster.close();
    }

    private Raft<String, Void, GuestList> member(int host) {
        assertThat(cluster.runUntil(() -> cluster.member(host) != null, LONG)).isTrue();
        return cluster.member(host, GuestList.class);
    }

    private static List<String> guests(Raft<String, Void, GuestList> member) {
        return member.read(machine -> List.copyOf(machine.guests)).join();
    }

    @Test
    void everyMethodOfAMemberWorksWithAnApplicationsMachine() throws Exception {
        cluster.setDiary(diary::add);
        for (int i = 0; i < 3; i++) {
            assertThat(cluster.addHost()).isEqualTo(i);
        }
        for (int i = 0; i < 3; i++) {
            cluster.startFirst(i, 3);
            assertThat(cluster.isStarting(i)).isTrue();
        }
        Raft<String, Void, GuestList> first = member(0);
        assertThat(first.propose("ada").join()).isNull();
        assertThat(first.propose("ben", LONG).get(1, TimeUnit.MINUTES)).isNull();
        ClientSession<String, Void> session = first.openSession().get();
        assertThat(session.propose("cleo").join()).isNull();
        assertThat(first.session(session.id(), 2).propose("dan").join()).isNull();

        assertThat(guests(first)).containsExactly("ada", "ben", "cleo", "dan");
        Raft<String, Void, ? extends StateMachine<String, Void>> untyped = cluster.member(1);
        assertThat(untyped.read(machine -> ((GuestList) machine).guests.size()).join())
                .isEqualTo(4);
        assertThat(first.read(Consistency.LEASE, machine -> machine.guests.get(3), LONG)
                        .join())
                .isEqualTo("dan");
        assertThat(first.read(Consistency.STALE, machine -> machine.guests.get(0), LONG)
                        .join())
                .isEqualTo("ada");
        assertThatThrownBy(() -> cluster.member(0, OtherMachine.class))
                .isInstanceOf(ClassCastException.class)
                .hasMessageContaining("GuestList");

        assertThat(first.snapshot().join()).isPositive();
        assertThat(first.status().toString()).contains("10.0.0.1:7000");
        assertThat(first.id()).isEqualTo(1);
        assertThat(first.raftAddress()).isEqualTo(cluster.address(0));
        assertThat(first.members()).hasSize(3);
        first.transferLeadership(2).join();
        assertThat(cluster.leader()).isEqualTo(1);
        assertThat(member(1).leader()).map(Member::id).contains(2L);
        member(1).stepDown(member(1).status().term()).join();
        assertThat(cluster.runUntil(() -> cluster.leader() >= 0, LONG)).isTrue();
        member(2).campaign();
        assertThatThrownBy(() -> first.leaveJoint().join()).hasMessageContaining("joint");

        int fourth = cluster.addHost();
        cluster.startJoining(fourth, List.of(0, 1));
        assertThat(guests(member(fourth))).hasSize(4);
        member(fourth).leave().join();
        assertThat(cluster.runUntil(() -> !cluster.isUp(fourth), LONG)).isTrue();
        assertThat(cluster.stopReason(fourth)).extracting(StopReason::kind).isEqualTo(StopReason.Kind.LEFT);
        first.remove(3).join();
        // This member is a follower, so it learns of the change a little later than the leader.
        assertThat(cluster.runUntil(() -> first.members().size() == 2, LONG)).isTrue();
        first.close();
        assertThat(first.stopped().join().kind()).isEqualTo(StopReason.Kind.CLOSED);
        assertThat(diary).isNotEmpty();
    }

    @Test
    void everyMethodOfTheClusterWorksWithAnApplicationsMachine() {
        cluster.addHost();
        assertThatThrownBy(() -> cluster.startFirst(0, 3))
                .hasMessageStartingWith("host: 1 is none of the 1 that addHost");
        cluster.addHost();
        cluster.addHost();
        for (int i = 0; i < 3; i++) {
            cluster.startFirst(i, 3);
        }
        assertThat(cluster.hosts()).isEqualTo(3);
        Raft<String, Void, GuestList> first = member(0);
        first.propose("ada").join();
        int leader = cluster.leader();
        int other = (leader + 1) % 3;

        cluster.isolate(leader);
        assertThat(cluster.runUntil(() -> cluster.leader() != leader, LONG)).isTrue();
        cluster.mend();
        cluster.cut(leader, other);
        cluster.cut(other, leader);
        member((leader + 2) % 3).propose("ben").join();
        cluster.mend();

        List<Integer> counts = new ArrayList<>();
        cluster.after(Duration.ofMillis(5), () -> counts.add(cluster.leader()));
        cluster.within(
                other,
                () -> member(other)
                        .read(Consistency.STALE, machine -> machine.guests.size(), LONG)
                        .thenAccept(counts::add));
        cluster.run(Duration.ofSeconds(1));
        assertThat(counts).hasSize(2);

        cluster.pause(other, Duration.ofMillis(500));
        assertThat(guests(member(other))).contains("ada", "ben");
        cluster.kill(other);
        assertThat(cluster.isUp(other)).isFalse();
        assertThat(cluster.member(other, GuestList.class)).isNull();
        cluster.startFirst(other, 3);
        assertThat(guests(member(other))).contains("ada", "ben");
        cluster.crash(other);
        cluster.startFirst(other, 3);
        assertThat(guests(member(other))).contains("ada", "ben");
        assertThat(cluster.startFailure(other)).isNull();
        cluster.close(other);
        assertThat(cluster.runUntil(() -> !cluster.isUp(other), LONG)).isTrue();
        assertThat(cluster.toString()).contains("down; ");
        assertThat(cluster.happened()).isPositive();
        assertThat(cluster.elections()).isGreaterThan(1);
    }

    /** A wait that can never end must fail, because simulated time passes only where the test lets it. */
    @Test
    void aWaitThatCanNeverEndThrows() {
        cluster.addHost();
        cluster.startFirst(0, 1);
        Raft<String, Void, GuestList> member = member(0);
        cluster.after(Duration.ofMillis(1), () -> member.propose("ada").join());
        assertThatThrownBy(() -> cluster.run(Duration.ofSeconds(1)))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("whenComplete");
        cluster.kill(0);
        assertThatThrownBy(() -> member.propose("ben").join())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("10.0.0.1:7000 has ended");
    }

    /** The model of a {@link GuestList}. Its state is the list of guests. */
    private record GuestModel() implements Model<List<String>, Object, Void> {
        @Override
        public List<String> initial() {
            return List.of();
        }

        @Override
        public Next<List<String>, Void> next(List<String> guests, Object guest) {
            return new Next<>(guests, null);
        }
    }

    private record Guests() implements Workload<String, Void, GuestList> {
        @Override
        public GuestList newMachine() {
            return new GuestList();
        }

        @Override
        public Codec<String> commands() {
            return Codec.utf8();
        }

        @Override
        public Codec<Void> results() {
            return Codec.nothing();
        }

        @Override
        public Action<String, Void, GuestList> next(RandomGenerator random) {
            return Action.command("guest " + random.nextInt(100));
        }

        @Override
        public List<Action<String, Void, GuestList>> lastQueries() {
            return List.of(Action.query("look", machine -> {
                assertThat(machine.guests).isNotEmpty();
                return null;
            }));
        }

        @Override
        public Model<?, Object, Void> model() {
            return new GuestModel();
        }
    }

    /** A null result must count as a result: half of these seeds use sessions, which retry until they get one. */
    @Test
    @Tag("slow")
    void commandsWithoutResultsAreSeenToBeDone() {
        for (long seed = 1; seed <= 4; seed++) {
            SeedReport report =
                    Simulation.of(Guests::new).faults(Set.of()).hosts(3).run(seed);
            assertThat(report.done()).isGreaterThan(report.operations() * 9 / 10);
        }
    }
}
