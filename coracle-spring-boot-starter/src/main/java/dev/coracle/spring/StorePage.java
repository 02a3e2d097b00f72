package dev.coracle.spring;

import dev.coracle.metrics.StatusPage;
import org.jspecify.annotations.Nullable;

/** Has the status page of the store. It names no type of {@code coracle-store}, which an application may lack. */
interface StorePage {
    /** Returns the page of the member or its host; null in a process that has only connected. */
    @Nullable
    StatusPage current();
}
