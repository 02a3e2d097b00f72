/**
 * A server for etcd's v3 gRPC API, through which clients in any language can use a store's keys and locks. Start with
 * {@link dev.coracle.etcd.EtcdServer}.
 */
@NullMarked
package dev.coracle.etcd;

import org.jspecify.annotations.NullMarked;
