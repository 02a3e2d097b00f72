/**
 * Checkpoints, which are the snapshots of disk-based state machines: their files, and their conversion to and from
 * streams.
 */
@NullMarked
package dev.coracle.internal.state.checkpoint;

import org.jspecify.annotations.NullMarked;
