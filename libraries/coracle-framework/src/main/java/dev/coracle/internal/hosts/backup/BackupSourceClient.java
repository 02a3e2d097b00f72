package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which a {@link ConsistentBackupWriter} calls the hosts. In a simulation, waiting for the
 * returned futures advances simulated time.
 */
public interface BackupSourceClient {
    /**
     * Reads the catalogue, which lists the cluster's groups. The result may be stale if no majority of the hosts could
     * confirm the read; {@link #doubts} tells whether that has happened.
     */
    GroupCatalogueState readCatalogue() throws IOException;

    /**
     * Returns a consumer for warnings about groups that this backup may be missing. Returns null if no group can be
     * missing, because a majority of the hosts has confirmed every read of the list of groups so far.
     */
    @Nullable
    Consumer<String> doubts();

    /**
     * Returns the IDs of the hosts as of the last read of the cluster's catalogue of groups. The host from which the
     * backup should preferably be downloaded comes first.
     */
    List<Long> ids();

    /**
     * Sends one request of the backup protocol to a host. The future completes with an empty array if the host
     * was already unresponsive when the backup first contacted it.
     */
    CompletableFuture<byte[]> call(long host, ConsistentBackupRequest request);

    CompletableFuture<?> pause(long nanos);
}
