/** A map that is split into shards, each a Raft group of its own. {@code ./coracle demo shards} runs it. */
@NullMarked
package dev.coracle.examples.shards;

import org.jspecify.annotations.NullMarked;
