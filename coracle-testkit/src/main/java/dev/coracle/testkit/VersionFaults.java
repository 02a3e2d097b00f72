package dev.coracle.testkit;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/** Rolls out new versions of the {@link Application} and rolls single members back, while clients use the new commands. */
final class VersionFaults {
    private static final long ROLLOUT_NANOS = Nemesis.TIMEOUT_NANOS;
    private static final int WRITES = 12;

    private final SimulatedCluster<?, ?> cluster;
    private final Releases releases;
    private final Operator operator;
    private final MemberFaults members;
    private final Availability.Writer writer;
    private final FaultTimer timer;
    private final BooleanSupplier calm;

    VersionFaults(
            SimulatedCluster<?, ?> cluster,
            Releases releases,
            Operator operator,
            MemberFaults members,
            Availability.Writer writer,
            FaultTimer timer,
            BooleanSupplier calm) {
        this.cluster = cluster;
        this.releases = releases;
        this.operator = operator;
        this.members = members;
        this.writer = writer;
        this.timer = timer;
        this.calm = calm;
    }

    /** Upgrades each host at a random time. The previous version comes back after the first new command, and often before. */
    void strike(int victim, SplittableRandom chance) {
        Runnable comeBack = () -> {
            if (chance.nextBoolean() && members.join(1)) {
                rollBack(cluster.hosts() - 1, chance);
            } else {
                rollBack(victim, chance);
            }
        };
        releases.publish(() -> within(SimulatedCluster.TICK.toNanos(), chance, comeBack));
        for (int i = 0; i < cluster.hosts(); i++) {
            int host = i;
            within(ROLLOUT_NANOS, chance, () -> {
                if (!cluster.isUp(host) || releases.isOutdated(cluster.host(host))) {
                    restart(host, chance);
                }
            });
        }
        for (int i = 0; i < WRITES; i++) {
            within(
                    6 * ROLLOUT_NANOS,
                    chance,
                    () -> releases.withNewCommands(() -> writer.write(chance.nextInt(cluster.hosts()), index -> {})));
        }
        if (chance.nextBoolean()) {
            within(2 * ROLLOUT_NANOS, chance, comeBack);
        }
    }

    /** Starts the previous version once. The host's next start has the newest one again. */
    private void rollBack(int host, SplittableRandom chance) {
        cluster.note("host " + host + ": is rolled back");
        releases.withPreviousVersion(() -> restart(host, chance));
    }

    private void restart(int host, SplittableRandom chance) {
        if (chance.nextBoolean()) {
            cluster.crash(host);
        } else if (cluster.isUp(host)) {
            cluster.kill(host);
        }
        operator.start(host);
    }

    private void within(long nanos, SplittableRandom chance, Runnable action) {
        timer.after(Duration.ofNanos(chance.nextLong(nanos)), () -> {
            if (!calm.getAsBoolean()) {
                action.run();
            }
        });
    }
}
