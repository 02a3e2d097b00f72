/**
 * The binary formats of the store's requests, replies and snapshots. Operations and their results use etcd's protobuf
 * messages.
 */
@NullMarked
package dev.coracle.store.internal.wire;

import org.jspecify.annotations.NullMarked;
