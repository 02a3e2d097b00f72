package dev.coracle.node.internal.base;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RaftTickClockTest {
    @Test
    void aRestingLeaderNeverMissesAnElectionTimeoutWithItsHeartbeat() {
        for (int election = 2; election <= 40; election++) {
            for (int heartbeat = 1; heartbeat < election; heartbeat++) {
                NodeSettings settings = new NodeSettings();
                settings.electionTicks = election;
                settings.heartbeatTicks = heartbeat;
                settings.tickPhase = 0.0;
                RaftTickClock ticks = new RaftTickClock(settings);
                ticks.takeDue(0);
                ticks.restAsLeader();

                long lateTicks = ticks.restNanos(0) / settings.tickNanos - 1;
                assertThat(heartbeat + lateTicks).isLessThan(election);
            }
        }
    }
}
