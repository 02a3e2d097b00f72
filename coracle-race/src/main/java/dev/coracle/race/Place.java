package dev.coracle.race;

import java.nio.file.Path;

/**
 * Where a node lives.
 *
 * @param number which of the cluster's nodes it is, from 0 on
 * @param site the cluster's
 * @param folder for the node's files, empty
 */
public record Place(int number, Site site, Path folder) {
    /** The port of the node itself. */
    public int port() {
        return site.port(number);
    }
}
