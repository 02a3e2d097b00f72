package dev.coracle.spring;

import dev.coracle.metrics.StatusPage;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the store's status page. It refers to no class of {@code coracle-store}, which may not be on the class path.
 */
interface StorePage {
    /** Returns the page of the store's member or its host, or null if this process is only a client. */
    @Nullable
    StatusPage current();
}
