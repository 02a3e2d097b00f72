package dev.coracle.race;

import java.util.List;
import java.util.stream.Collectors;

/** The systems under test: Raft implementations, and baselines that show the limits of the machine. */
public enum SystemUnderTest {
    CORACLE("CoracleNode", "CoracleClient", "coracle", "Coracle %s with its defaults"),
    JRAFT(
            "jraft.JRaftNode",
            "jraft.JRaftClient",
            "jraft-core",
            "SOFAJRaft %s with its log in RocksDB, synced for each batch"),
    AERON(
            "aeron.AeronNode",
            "aeron.AeronClient",
            "aeron-cluster",
            "Aeron Cluster %s with its log synced. It is built for more cores, one for each of its busy threads: four a"
                    + " node here, and two in the client"),
    MICRORAFT(
            "microraft.SqliteBackedMicroRaftNode",
            "",
            "microraft",
            "MicroRaft %s with its SQLite store; it has no transport, so plain sockets carry its messages"),
    MICRORAFT_FILE(
            "microraft.FileBackedMicroRaftNode",
            "",
            "microraft",
            "MicroRaft %s with a plain file in place of the store: its core at its best, but no node could recover"),
    RATIS("ratis.RatisNode", "ratis.RatisClient", "ratis-server", "Apache Ratis %s over gRPC"),
    PIPELINE(
            "pipeline.ReplicationBaselineNode",
            "",
            "",
            "no Raft: the same way from the callers over a leader to two followers, with an fdatasync on each"),
    DISK(
            "",
            "",
            "",
            "no Raft and no network: small writes with an fdatasync each, one after the other whatever is in flight");

    private static final String PACKAGE = "dev.coracle.race.";

    private final String node;
    private final String client;
    private final String artifact;
    private final String remark;

    SystemUnderTest(String node, String client, String artifact, String remark) {
        this.node = node;
        this.client = client;
        this.artifact = artifact;
        this.remark = remark;
    }

    /** Returns this system's name in command-line options and tables. */
    String title() {
        return EnumDisplayNames.of(this);
    }

    /**
     * Returns the name of the class that implements {@link BenchmarkNode} for this system. The disk baseline has no such class.
     */
    String nodeClass() {
        return PACKAGE + node;
    }

    /**
     * Returns the name of this system's client class, which implements {@link BenchmarkTarget}. Not every system has a client.
     */
    String clientClass() {
        return PACKAGE + client;
    }

    /**
     * Returns from where the benchmark can send requests to this system: the leader, a follower or a client. Only
     * Coracle's followers forward requests, and Aeron accepts commands only from clients.
     */
    List<ClientLocation> callers() {
        return switch (this) {
            case CORACLE -> List.of(ClientLocation.values());
            case JRAFT, RATIS -> List.of(ClientLocation.LEADER, ClientLocation.CLIENT);
            case AERON -> List.of(ClientLocation.CLIENT);
            case MICRORAFT, MICRORAFT_FILE, PIPELINE, DISK -> List.of(ClientLocation.LEADER);
        };
    }

    /** Checks whether the benchmark measures this kind of request for this system. */
    boolean takes(BenchmarkRequestType request) {
        return request == BenchmarkRequestType.WRITE || this == CORACLE;
    }

    /**
     * Describes, for a message to the user, which request types and caller locations can be measured for this system.
     */
    String scope() {
        if (this == DISK) {
            return "it has only writes with a number in flight, listed at the leader";
        }
        return "the race has its " + (takes(BenchmarkRequestType.READ) ? "writes and reads" : "writes")
                + " with callers "
                + callers().stream().map(ClientLocation::text).collect(Collectors.joining(" or "));
    }

    /** Returns the note on this system that is printed with the results. */
    String remark() {
        return artifact.isEmpty()
                ? remark
                : String.format(remark, BenchmarkJar.of(this).version(artifact));
    }
}
