package dev.coracle.spring;

import dev.coracle.metrics.StatusPage;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the store's status page. This interface mentions no class of {@code coracle-store}, so that it can be loaded
 * even if that optional module is missing.
 */
interface StoreStatusPageSupplier {
    /**
     * Returns the status page of the member or host that runs the store, or null if this process is only a client of
     * the store.
     */
    @Nullable
    StatusPage current();
}
