package dev.coracle.race;

import java.nio.file.Path;

/**
 * The identity and location of one node.
 *
 * @param number the node's 0-based number in its cluster
 * @param site the settings that the whole cluster shares
 * @param folder an empty directory for the node's files
 */
public record BenchmarkNodeConfig(int number, BenchmarkClusterConfig site, Path folder) {
    /** Returns the node's main port. */
    public int port() {
        return site.port(number);
    }
}
