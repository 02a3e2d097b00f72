package dev.coracle.lab.torture.host;

import dev.coracle.PlacementStatus;
import dev.coracle.examples.demo.MemstoreHttpClient.Answer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The key-value map that a host serves over HTTP. */
interface KeyValueService {
    /** Writes {@code value}, or reads the key linearizably if {@code value} is null. */
    Answer send(long key, @Nullable String value);

    Answer readStale(long key);

    /**
     * Reads each part of the map linearizably, and returns one string per part. A string contains the part's number of
     * entries, a space, and a hash of the entries.
     */
    List<String> summaries(List<PlacementStatus.Group> shards);
}
