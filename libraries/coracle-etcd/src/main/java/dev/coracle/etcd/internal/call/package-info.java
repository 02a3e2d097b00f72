/** gRPC calls: their admission, their limits and their errors. Each call is confined to its connection's event loop. */
@NullMarked
package dev.coracle.etcd.internal.call;

import org.jspecify.annotations.NullMarked;
