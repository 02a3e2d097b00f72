package dev.coracle.testkit.internal.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testkit.internal.base.EventQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SimulatedMachineTest {
    @Test
    void aSlowClockNeverGoesBack() {
        EventQueue events = new EventQueue();
        SimulatedMachine host = new SimulatedMachine("10.0.0.1:7000", events, new SplittableRandom(1));
        host.setDrift(-100_000);
        List<Long> readings = new ArrayList<>();
        for (long nanos = 0; nanos <= 3_000_000; nanos += 10_000) {
            events.after(nanos, () -> readings.add(host.clock().nanoTime()));
        }
        while (readings.size() <= 300) {
            events.next(3_000_000);
        }

        assertThat(readings).isSorted();
        assertThat(readings.get(300) - readings.get(0)).isEqualTo(2_700_000);
    }
}
