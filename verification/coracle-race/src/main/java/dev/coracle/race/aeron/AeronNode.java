package dev.coracle.race.aeron;

import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkNodeConfig;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import java.io.File;
import java.util.StringJoiner;

/**
 * An Aeron Cluster node with the minimum number of threads: media driver, archive, consensus module and service. It
 * accepts commands only from an {@link AeronClient}.
 */
public final class AeronNode implements BenchmarkNode {
    /**
     * The value of Aeron's file sync level that makes the archive sync each write's data before reporting it as
     * recorded. With Aeron's default level, the archive never syncs.
     */
    private static final int SYNC_DATA = 1;

    /**
     * The index of the port that Aeron's archive uses, among a node's five ports. Ports 0 to 3 are for clients,
     * consensus, the log and catch-up.
     */
    private static final int ARCHIVE_ADDRESS = 4;

    private static final String ANY_PORT = "aeron:udp?endpoint=" + BenchmarkClusterConfig.HOST + ":0";

    private final AeronCountingStateMachine service = new AeronCountingStateMachine();

    /** Starts the node. */
    public AeronNode(BenchmarkNodeConfig place) {
        BenchmarkClusterConfig site = place.site();
        AeronSettings.setTimeouts(site);
        MediaDriver.Context driver = AeronSettings.driver(site, "node-" + place.number());
        File clusterFolder = place.folder().resolve("cluster").toFile();
        ClusteredMediaDriver.launch(driver, archive(place), consensus(place).clusterDir(clusterFolder));
        ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
                .aeronDirectoryName(driver.aeronDirectoryName())
                .clusterDir(clusterFolder)
                .idleStrategySupplier(() -> AeronSettings.idleStrategy(site))
                .errorHandler(Throwable::printStackTrace)
                .clusteredService(service));
    }

    private static Archive.Context archive(BenchmarkNodeConfig place) {
        return new Archive.Context()
                .archiveDir(place.folder().resolve("archive").toFile())
                .controlChannel("aeron:udp?endpoint=" + place.site().address(place.number(), ARCHIVE_ADDRESS))
                .replicationChannel(ANY_PORT)
                .threadingMode(ArchiveThreadingMode.SHARED)
                .idleStrategySupplier(() -> AeronSettings.idleStrategy(place.site()))
                .fileSyncLevel(SYNC_DATA)
                .catalogFileSyncLevel(SYNC_DATA);
    }

    private static ConsensusModule.Context consensus(BenchmarkNodeConfig place) {
        return new ConsensusModule.Context()
                .clusterMemberId(place.number())
                .clusterMembers(members(place.site()))
                .ingressChannel(AeronSettings.INGRESS_CHANNEL)
                .logChannel("aeron:udp?term-length=16m")
                .replicationChannel(ANY_PORT)
                .idleStrategySupplier(() -> AeronSettings.idleStrategy(place.site()))
                .errorHandler(Throwable::printStackTrace)
                .fileSyncLevel(SYNC_DATA);
    }

    /** Returns Aeron's member list, with each node's number and addresses. */
    private static String members(BenchmarkClusterConfig site) {
        StringJoiner members = new StringJoiner("|");
        for (int node = 0; node < COUNT; node++) {
            StringJoiner member = new StringJoiner(",").add(String.valueOf(node));
            for (int which = 0; which <= ARCHIVE_ADDRESS; which++) {
                member.add(site.address(node, which));
            }
            members.add(member.toString());
        }
        return members.toString();
    }

    @Override
    public boolean isLeading() {
        return service.isLeading();
    }
}
