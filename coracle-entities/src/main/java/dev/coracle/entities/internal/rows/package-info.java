/** A shard's ordered map of bytes, and changes that are not applied yet. */
@NullMarked
package dev.coracle.entities.internal.rows;

import org.jspecify.annotations.NullMarked;
