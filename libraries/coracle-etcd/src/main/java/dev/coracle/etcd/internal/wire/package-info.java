/** The protobuf encoding of etcd's requests and responses. */
@NullMarked
package dev.coracle.etcd.internal.wire;

import org.jspecify.annotations.NullMarked;
