package dev.coracle.race.aeron;

import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.ClusterTimeoutSettings;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.MinMulticastFlowControlSupplier;
import io.aeron.driver.ThreadingMode;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SleepingIdleStrategy;
import org.agrona.concurrent.YieldingIdleStrategy;

/** The settings that Aeron's nodes and its client share. */
final class AeronSettings {
    /** The channel from the client to the leader. */
    static final String INGRESS_CHANNEL = "aeron:udp?term-length=1m";

    /** The MTU. Loopback allows larger datagrams than Aeron's default, which is meant for Ethernet. */
    private static final int MTU_BYTES = 8_192;

    private static final long SLEEP_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

    /** The properties for the timeouts after which one Aeron component considers another dead. */
    private static final List<String> LIVENESS = List.of(
            "aeron.client.liveness.timeout",
            "aeron.image.liveness.timeout",
            "aeron.publication.connection.timeout",
            "aeron.flow.control.receiver.timeout",
            "aeron.archive.connect.timeout",
            "aeron.cluster.leader.heartbeat.timeout");

    /** The system properties of the timeouts that Aeron requires to be longer than the timeouts in {@code LIVENESS}. */
    private static final List<String> BEYOND_LIVENESS =
            List.of("aeron.publication.unblock.timeout", "aeron.cluster.startup.canvass.timeout");

    private AeronSettings() {}

    /** Sets Aeron's timeouts for this process. Must be called before any Aeron component is created. */
    static void setTimeouts(BenchmarkClusterConfig site) {
        // Use a long session timeout, because the client sends no keepalives between measurements.
        set("aeron.cluster.session.timeout", ClusterTimeoutSettings.PAUSE.toNanos());
        if (site.timeouts() == ClusterTimeoutSettings.EQUAL) {
            // The heartbeat timeout is how long a follower waits for its leader (10 s by default). The election timeout
            // limits the duration of an election.
            set("aeron.cluster.leader.heartbeat.timeout", ClusterTimeoutSettings.ELECTION.toNanos());
            set("aeron.cluster.election.timeout", ClusterTimeoutSettings.ELECTION.toNanos());
        } else if (site.timeouts() == ClusterTimeoutSettings.LONG) {
            LIVENESS.forEach(property -> set(property, ClusterTimeoutSettings.PAUSE.toNanos()));
            BEYOND_LIVENESS.forEach(property -> set(property, 2 * ClusterTimeoutSettings.PAUSE.toNanos()));
            set("aeron.driver.timeout", ClusterTimeoutSettings.PAUSE.toMillis());
        }
    }

    private static void set(String property, long value) {
        System.setProperty(property, String.valueOf(value));
    }

    /**
     * Returns the settings for a single-threaded media driver, whose buffers are in the in-memory directory
     * {@code name}.
     */
    static MediaDriver.Context driver(BenchmarkClusterConfig site, String name) {
        return new MediaDriver.Context()
                .aeronDirectoryName(site.memory().resolve(name).toString())
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(idleStrategy(site))
                // As in Aeron's cluster sample, send the log no faster than the slowest follower can receive it.
                .multicastFlowControlSupplier(new MinMulticastFlowControlSupplier())
                .mtuLength(MTU_BYTES);
    }

    /** Creates an idle strategy. Each thread needs its own instance. */
    static IdleStrategy idleStrategy(BenchmarkClusterConfig site) {
        return switch (site.aeronIdle()) {
            case YIELD -> new YieldingIdleStrategy();
            case BACKOFF -> new BackoffIdleStrategy();
            case SLEEP -> new SleepingIdleStrategy(SLEEP_NANOS);
            case SPIN -> new BusySpinIdleStrategy();
        };
    }
}
