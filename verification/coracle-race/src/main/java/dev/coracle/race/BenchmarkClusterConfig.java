package dev.coracle.race;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The settings that all nodes and the client of one cluster share.
 *
 * @param ports the loopback ports: {@link #PORTS_PER_NODE} for the first node, then those of the next node, and so on
 * @param folder the directory for data files, on the file system that is measured
 * @param memory the directory for shared-memory files, which need not be durable
 * @param timeouts the nodes' timeout settings
 * @param aeronIdle the idle strategy, used only by Aeron's nodes
 */
public record BenchmarkClusterConfig(
        List<Integer> ports, Path folder, Path memory, ClusterTimeoutSettings timeouts, AeronIdleStrategy aeronIdle) {
    /** The IP address on which all nodes listen. */
    public static final String HOST = "127.0.0.1";

    /** The number of ports reserved for each node. Aeron needs all of them, and the other systems need one. */
    public static final int PORTS_PER_NODE = 5;

    /** Returns a node's main port, which is the first of the ports reserved for it. */
    public int port(int node) {
        return port(node, 0);
    }

    /** Returns a node's port with the 0-based index {@code which}. */
    public int port(int node, int which) {
        return ports.get(node * PORTS_PER_NODE + which);
    }

    /** Returns the main address of every node. */
    public List<String> addresses() {
        return IntStream.range(0, BenchmarkNode.COUNT).mapToObj(this::address).toList();
    }

    /** Returns a node's main address. */
    public String address(int node) {
        return address(node, 0);
    }

    /** Returns a node's address with one of its ports. {@code which} selects the port, starting at 0. */
    public String address(int node, int which) {
        return HOST + ":" + port(node, which);
    }

    /** Encodes these settings as command-line arguments for a child process. */
    List<String> toArguments() {
        return List.of(
                ports.stream().map(String::valueOf).collect(Collectors.joining(",")),
                folder.toString(),
                memory.toString(),
                timeouts.name(),
                aeronIdle.name());
    }

    /** Parses the arguments that {@link #toArguments} produced. */
    public static BenchmarkClusterConfig parse(List<String> arguments) {
        return new BenchmarkClusterConfig(
                Arrays.stream(arguments.get(0).split(",", -1))
                        .map(Integer::valueOf)
                        .toList(),
                Path.of(arguments.get(1)),
                Path.of(arguments.get(2)),
                ClusterTimeoutSettings.valueOf(arguments.get(3)),
                AeronIdleStrategy.valueOf(arguments.get(4)));
    }
}
