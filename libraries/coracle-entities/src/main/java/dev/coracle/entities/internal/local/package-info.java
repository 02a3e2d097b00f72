/** Shards without a cluster, for unit tests. */
@NullMarked
package dev.coracle.entities.internal.local;

import org.jspecify.annotations.NullMarked;
