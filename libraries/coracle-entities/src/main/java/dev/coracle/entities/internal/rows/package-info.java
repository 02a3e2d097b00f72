/** A shard's sorted key-value storage, and overlays for changes that are not applied yet. */
@NullMarked
package dev.coracle.entities.internal.rows;

import org.jspecify.annotations.NullMarked;
