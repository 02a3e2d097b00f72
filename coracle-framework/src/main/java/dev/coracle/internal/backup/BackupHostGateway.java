package dev.coracle.internal.backup;

import dev.coracle.internal.catalogue.CatalogueState;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which a {@link ConsistentBackup} calls the hosts. In a simulation, waiting for the returned
 * futures advances simulated time.
 */
public interface BackupHostGateway {
    /**
     * Reads the catalogue of groups. The result is up to date (linearizable) if {@link #doubts} returns null, and may
     * be stale otherwise.
     */
    CatalogueState readCatalogue() throws IOException;

    /**
     * Returns null if a majority of the hosts has confirmed every read of the catalogue so far. Otherwise the backup
     * may be missing groups, and this method returns a consumer for warnings about them.
     */
    default @Nullable Consumer<String> doubts() {
        return null;
    }

    /**
     * Returns the IDs of the hosts as of the last read of the catalogue. The host from which the backup should
     * preferably be downloaded comes first.
     */
    List<Long> ids();

    /**
     * Sends one step of the backup to a host. The response is empty if the host does not support the step, or did not
     * respond when the backup first contacted it.
     */
    CompletableFuture<byte[]> call(long host, ConsistentBackupRequest request);

    CompletableFuture<?> pause(long nanos);

    /**
     * Returns a writer that backs up groups from hosts that run an older release, which does not support messages
     * between groups. Returns null if no such host has been seen.
     */
    default HostBackupHeader.@Nullable GroupWriter older() {
        return null;
    }
}
