/**
 * The local state of a running member: its life cycle, its Raft node, its stores, and the addresses of the other
 * members.
 */
@NullMarked
package dev.coracle.internal.requests.local;

import org.jspecify.annotations.NullMarked;
