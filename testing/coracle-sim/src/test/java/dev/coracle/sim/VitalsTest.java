package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.StorageObserver;
import dev.coracle.node.Vitals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class VitalsTest {
    private final List<String> events = new ArrayList<>();
    private final Nodes nodes = new Nodes(
            1,
            5,
            config -> config.storageObserver(
                    new StorageObserver() {
                        @Override
                        public void onPeerSilent(long peer, boolean silent) {
                            events.add(peer + (silent ? " silent" : " back"));
                        }
                    },
                    () -> 0));
    private final long follower = nodes.others.get(0);

    /** The leader's vitals after some election timeouts. */
    private Vitals after(int timeouts) {
        nodes.run(timeouts);
        return nodes.status(nodes.cluster.leader()).vitals();
    }

    @Test
    void anIdleLeaderNoticesADeathAndAReturn() {
        assertThat(after(5)).isEqualTo(new Vitals(List.of(), 2, Duration.ZERO, -1));
        assertThat(nodes.status(follower).vitals()).isEqualTo(Vitals.UNKNOWN);
        nodes.cluster.crash(follower);
        assertThat(after(5)).isEqualTo(new Vitals(List.of(follower), 1, Duration.ZERO, -1));
        nodes.cluster.restart(follower);
        assertThat(after(1)).isEqualTo(new Vitals(List.of(), 2, Duration.ZERO, -1));
        assertThat(events).containsExactly(follower + " silent", follower + " back");
    }

    @Test
    void aVoterThatAnswersButStoresNothingCountsAsFailed() {
        nodes.run(1);
        nodes.cluster.stallDisk(follower, Nodes.FOREVER);
        nodes.writeWithin(1);
        assertThat(after(4)).isEqualTo(new Vitals(List.of(), 1, Duration.ZERO, -1));
    }

    @Test
    void aNewLeaderNeverCountsADeadVoter() {
        nodes.cluster.crash(follower);
        nodes.transfer(nodes.others.get(1));
        assertThat(after(1).toleratedFailures()).isEqualTo(1);
        assertThat(nodes.status(nodes.first).vitals()).isEqualTo(Vitals.UNKNOWN);
    }

    @Test
    void theAgeOfASingleUnappliedEntryGrows() {
        nodes.cluster.stallApplier(follower, Nodes.FOREVER);
        nodes.writeWithin(1);
        nodes.run(1);
        Duration early = nodes.status(follower).vitals().unappliedAge();
        nodes.run(10);
        assertThat(early).isPositive();
        assertThat(nodes.status(follower).vitals().unappliedAge()).isGreaterThan(early.multipliedBy(5));
    }
}
