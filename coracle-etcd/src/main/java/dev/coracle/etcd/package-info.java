/** etcd's v3 gRPC API for a store, so that clients in any language share its keys and locks. Start with {@link dev.coracle.etcd.EtcdServer}. */
@NullMarked
package dev.coracle.etcd;

import org.jspecify.annotations.NullMarked;
