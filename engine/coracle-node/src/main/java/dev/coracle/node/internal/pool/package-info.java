/** Schedules the background workers of many Raft nodes on a small number of threads. */
@NullMarked
package dev.coracle.node.internal.pool;

import org.jspecify.annotations.NullMarked;
