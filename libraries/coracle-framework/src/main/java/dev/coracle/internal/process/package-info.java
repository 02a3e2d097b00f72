/**
 * Assembles and starts the components that exist once per process, and brings the process's root group into its
 * cluster.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code member} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.process;

import org.jspecify.annotations.NullMarked;
