package dev.coracle.race;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What all nodes and the client of one cluster know of it.
 *
 * @param ports of the loopback interface: {@link #PORTS_PER_NODE} for the first node, then those of the next
 * @param folder for files, on the file system that is measured
 * @param memory a folder for files that threads share as memory, and that need not last
 * @param timeouts how long nodes wait for each other
 * @param aeronIdle what idle threads do, if the nodes are Aeron's
 */
public record Site(List<Integer> ports, Path folder, Path memory, Timeouts timeouts, AeronIdle aeronIdle) {
    /** Where all nodes listen. */
    public static final String HOST = "127.0.0.1";

    /** Aeron needs so many, the others one. */
    public static final int PORTS_PER_NODE = 5;

    /** The first port of a node. */
    public int port(int node) {
        return port(node, 0);
    }

    /** One of the ports of a node, from 0 on. */
    public int port(int node, int which) {
        return ports.get(node * PORTS_PER_NODE + which);
    }

    /** The first addresses of all nodes. */
    public List<String> addresses() {
        return IntStream.range(0, Node.COUNT).mapToObj(this::address).toList();
    }

    /** The first address of a node. */
    public String address(int node) {
        return address(node, 0);
    }

    /** One of the addresses of a node, from 0 on. */
    public String address(int node, int which) {
        return HOST + ":" + port(node, which);
    }

    /** The arguments of a process at this site. */
    List<String> toArguments() {
        return List.of(
                ports.stream().map(String::valueOf).collect(Collectors.joining(",")),
                folder.toString(),
                memory.toString(),
                timeouts.name(),
                aeronIdle.name());
    }

    /** The site that {@link #toArguments} wrote down. */
    public static Site parse(List<String> arguments) {
        return new Site(
                Arrays.stream(arguments.get(0).split(",", -1))
                        .map(Integer::valueOf)
                        .toList(),
                Path.of(arguments.get(1)),
                Path.of(arguments.get(2)),
                Timeouts.valueOf(arguments.get(3)),
                AeronIdle.valueOf(arguments.get(4)));
    }
}
