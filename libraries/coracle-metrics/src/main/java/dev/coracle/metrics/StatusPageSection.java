package dev.coracle.metrics;

import dev.coracle.internal.management.status.JsonFields;
import dev.coracle.metrics.MonitoringEndpoints.Response;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The key-value store's section of a {@link StatusPage}. The page depends only on this interface, so that it works
 * without {@code coracle-store}.
 */
interface StatusPageSection {
    /**
     * Returns the store's size and capacity as JSON, for the status page. This method sends no request to the cluster.
     */
    @Nullable
    JsonFields summary();

    /** Handles a {@code GET} request, or returns null if the path does not belong to this section. */
    @Nullable
    CompletableFuture<Response> get(String path);

    /**
     * Handles a {@code POST} request that the page has already authorized, or returns null if the path does not belong
     * to this section.
     */
    @Nullable
    CompletableFuture<Response> act(String path);
}
