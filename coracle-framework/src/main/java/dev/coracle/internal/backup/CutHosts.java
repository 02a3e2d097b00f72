package dev.coracle.internal.backup;

import dev.coracle.internal.catalogue.CatalogueState;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The hosts as one {@link ConsistentBackup} reaches them. Waiting for a future lets simulated time pass. */
public interface CutHosts {
    /** Reads linearizably, unless there are {@link #doubts}. */
    CatalogueState readCatalogue() throws IOException;

    /** Takes a sentence for each group that the backup lacks. Null while a majority of the hosts has confirmed each read. */
    default @Nullable Consumer<String> doubts() {
        return null;
    }

    /** The ids of the hosts as of the last read, the preferred source first. */
    List<Long> ids();

    /** The reply is empty if the host does not know the step, or has not answered when the backup first met it. */
    CompletableFuture<byte[]> call(long host, CutRequest request);

    CompletableFuture<?> pause(long nanos);

    /** Null until a request has reached a host of a release without effects. The groups that only such hosts run need no mark. */
    default HostBackup.@Nullable GroupWriter older() {
        return null;
    }
}
