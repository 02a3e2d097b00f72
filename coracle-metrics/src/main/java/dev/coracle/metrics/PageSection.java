package dev.coracle.metrics;

import dev.coracle.metrics.MonitoringEndpoints.Response;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The store's part of a {@link StatusPage}. The page knows only this interface, so it works without {@code coracle-store}. */
interface PageSection {
    /** The section's figures for the page's data, as JSON. Asks nobody. */
    String summary();

    /** Answers a {@code GET} request, or returns null if the path is not the section's. */
    @Nullable
    CompletableFuture<Response> get(String path);

    /** Answers a {@code POST} request that the page has allowed, or returns null if the path is not the section's. */
    @Nullable
    CompletableFuture<Response> act(String path);
}
