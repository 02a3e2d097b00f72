/** The bytes of requests, replies and snapshots. Operations and their results are etcd's protobuf messages. */
@NullMarked
package dev.coracle.store.internal.wire;

import org.jspecify.annotations.NullMarked;
