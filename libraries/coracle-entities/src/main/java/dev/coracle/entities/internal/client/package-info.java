/** The client side of entities, which routes commands, queries and admin requests to the shards. */
@NullMarked
package dev.coracle.entities.internal.client;

import org.jspecify.annotations.NullMarked;
