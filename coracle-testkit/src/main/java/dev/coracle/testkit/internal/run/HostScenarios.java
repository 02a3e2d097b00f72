package dev.coracle.testkit.internal.run;

import dev.coracle.testkit.internal.cluster.HostCluster;
import dev.coracle.testkit.internal.cluster.Operator;
import java.util.SplittableRandom;

/** The final scenarios for hosts. */
final class HostScenarios extends FinalScenarios {
    private final HostCluster cluster;

    HostScenarios(HostCluster cluster, Operator operator, SplittableRandom random) {
        super(cluster, operator, random);
        this.cluster = cluster;
    }

    @Override
    void rebuildFromBackup(int host) {}

    @Override
    void rebuildFromSurvivor(int host) {}
}
