package dev.coracle.etcd.internal.watch;

import static dev.coracle.etcd.internal.watch.WatchResponsePacer.FEW_WATCHES;
import static dev.coracle.etcd.internal.watch.WatchResponsePacer.MAX_PAUSE_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WatchResponsePacerTest {
    private final WatchResponsePacer pacer = new WatchResponsePacer();
    private final long[] rounds = new long[10_000];
    private long nowNanos = -5_000;

    /** Sends one response to each of the first watches, none of which may have to pause. */
    private void respond(int watches, long gapNanos) {
        for (int i = 0; i < watches; i++) {
            nowNanos += gapNanos;
            assertThat(pauseOf(i)).isZero();
            rounds[i] = pacer.onResponse(rounds[i], nowNanos);
        }
    }

    private long pauseOf(int watch) {
        return pacer.pauseNanos(rounds[watch], nowNanos);
    }

    @Test
    void aFewWatchesNeverPause() {
        for (int i = 0; i < 100; i++) {
            respond(FEW_WATCHES, 1);
        }
    }

    @Test
    void anEventAfterAQuietTimeReachesAllWatchesWithoutAPause() {
        respond(rounds.length, 1);
        nowNanos += MAX_PAUSE_NANOS;
        respond(rounds.length, 1);
    }

    @Test
    void sparseResponsesCauseNoPause() {
        respond(1000, 2_000_000);
        assertThat(pauseOf(999)).isZero();
    }

    @Test
    void onlyTheWatchesOfALargeRoundPauseAndOnlyBriefly() {
        respond(100, 1);
        assertThat(pauseOf(0)).isEqualTo(MAX_PAUSE_NANOS / 2);
        assertThat(pauseOf(100)).isZero();

        pacer.endRound();
        respond(rounds.length, 1);
        assertThat(pauseOf(0)).isEqualTo(MAX_PAUSE_NANOS);
    }
}
