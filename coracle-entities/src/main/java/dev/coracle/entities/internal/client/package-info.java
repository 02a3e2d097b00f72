/** Sends requests to the shards. */
@NullMarked
package dev.coracle.entities.internal.client;

import org.jspecify.annotations.NullMarked;
