package dev.coracle.cli.torture.host;

import dev.coracle.PlacementStatus;
import dev.coracle.examples.demo.Web.Answer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The map as a host serves it on its web port. */
interface ServedMap {
    /** Writes a value, or reads linearizably if it is null. */
    Answer send(long key, @Nullable String value);

    Answer readStale(long key);

    /** The number of entries and their hash, with a space between them, for each part of the map. They are read linearizably. */
    List<String> summaries(List<PlacementStatus.Group> shards);
}
