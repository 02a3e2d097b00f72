/** Shards without a cluster, for unit tests and for the warm-up of a host. */
@NullMarked
package dev.coracle.entities.internal.local;

import org.jspecify.annotations.NullMarked;
