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
public interface ConsistentBackupHosts {
    /** Reads the catalogue. The read is linearizable unless {@link #doubts} returns non-null. */
    CatalogueState readCatalogue() throws IOException;

    /**
     * Returns a consumer for warnings about groups that the backup lacks, or null as long as a majority of the hosts
     * has confirmed every read of the catalogue.
     */
    default @Nullable Consumer<String> doubts() {
        return null;
    }

    /** Returns the IDs of the hosts as of the last read of the catalogue, with the preferred source first. */
    List<Long> ids();

    /**
     * Sends one step of the backup to a host. The response is empty if the host does not support the step, or did not
     * respond when the backup first contacted it.
     */
    CompletableFuture<byte[]> call(long host, ConsistentBackupRequest request);

    CompletableFuture<?> pause(long nanos);

    /**
     * Returns a writer for groups on hosts of a release without effects, or null if no such host has been seen. Groups
     * that run only on such hosts need no barrier.
     */
    default HostBackupHeader.@Nullable GroupWriter older() {
        return null;
    }
}
