/**
 * Assembles and starts the components that exist once per process, and brings the process's root group into its
 * cluster.
 */
@NullMarked
package dev.coracle.internal.assembly.process;

import org.jspecify.annotations.NullMarked;
