package dev.coracle.race.store;

import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkNodeConfig;
import dev.coracle.race.BenchmarkProcessMain;
import dev.coracle.race.DaemonThreadStarter;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Properties;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.server.admin.AdminServer.AdminServerException;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;

/**
 * Starts ZooKeeper servers for the benchmark, and connects Curator clients to them. The servers sync their logs to
 * disk, which is ZooKeeper's default.
 */
final class ZooKeeperLauncher {
    private static final int RETRIES = 3;
    private static final int RETRY_MILLIS = 1_000;

    private ZooKeeperLauncher() {}

    /** Starts a server with the timing of ZooKeeper's sample configuration. */
    static void start(BenchmarkNodeConfig place) throws IOException {
        System.setProperty("zookeeper.admin.enableServer", "false");
        Files.writeString(place.folder().resolve("myid"), String.valueOf(place.number() + 1));
        Properties settings = new Properties();
        settings.setProperty("tickTime", "2000");
        settings.setProperty("initLimit", "10");
        settings.setProperty("syncLimit", "5");
        settings.setProperty("dataDir", place.folder().toString());
        BenchmarkClusterConfig site = place.site();
        for (int node = 0; node < BenchmarkNode.COUNT; node++) {
            settings.setProperty(
                    "server." + (node + 1),
                    site.address(node, 1) + ":" + site.port(node, 2) + ";" + site.address(node));
        }
        DaemonThreadStarter.start("race-zookeeper", () -> {
            try {
                QuorumPeerConfig config = new QuorumPeerConfig();
                config.parseProperties(settings);
                new QuorumPeerMain().runFromConfig(config);
            } catch (QuorumPeerConfig.ConfigException | AdminServerException | IOException e) {
                BenchmarkProcessMain.fail(e);
            }
        });
    }

    /** Returns a started Curator client that has its own ZooKeeper session. */
    static CuratorFramework connect(BenchmarkClusterConfig site) {
        CuratorFramework client = CuratorFrameworkFactory.newClient(
                String.join(",", site.addresses()), new RetryNTimes(RETRIES, RETRY_MILLIS));
        client.start();
        return client;
    }
}
