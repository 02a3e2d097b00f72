package dev.coracle.spring;

import dev.coracle.metrics.StatusPage;
import org.jspecify.annotations.Nullable;

/** Has the status page of the store. It names no type of {@code coracle-store}, which an application may lack. */
interface StorePage {
    /** Returns the page of the member, or of a host's latest replica; null if there has been none. */
    @Nullable
    StatusPage current();
}
