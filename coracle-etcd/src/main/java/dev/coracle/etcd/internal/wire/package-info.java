/** etcd's requests and responses as bytes. */
@NullMarked
package dev.coracle.etcd.internal.wire;

import org.jspecify.annotations.NullMarked;
