/**
 * The Raft consensus core, which uses no clocks, threads or files. The entry point is {@link dev.coracle.raft.RawNode},
 * which consumes ticks and messages, and produces a {@link dev.coracle.raft.Ready} with everything to store, send and
 * apply.
 *
 * <p>Node IDs are unsigned 64-bit numbers. Indexes and terms are non-negative {@code long} values.
 */
@NullMarked
package dev.coracle.raft;

import org.jspecify.annotations.NullMarked;
