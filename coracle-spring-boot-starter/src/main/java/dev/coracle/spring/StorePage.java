package dev.coracle.spring;

import dev.coracle.metrics.StatusPage;
import org.jspecify.annotations.Nullable;

/** Makes the status page of the store. It names no type of {@code coracle-store}, which an application may lack. */
interface StorePage {
    /** Returns null in a process that has only connected. */
    @Nullable
    StatusPage create();
}
