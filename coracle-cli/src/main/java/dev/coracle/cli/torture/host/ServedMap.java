package dev.coracle.cli.torture.host;

import dev.coracle.PlacementStatus;
import dev.coracle.examples.demo.Web.Answer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The key-value map that a host serves over HTTP. */
interface ServedMap {
    /** Writes {@code value}, or reads the key linearizably if {@code value} is null. */
    Answer send(long key, @Nullable String value);

    Answer readStale(long key);

    /**
     * Returns, for each part of the map, its number of entries and their hash, separated by a space. The reads are
     * linearizable.
     */
    List<String> summaries(List<PlacementStatus.Group> shards);
}
