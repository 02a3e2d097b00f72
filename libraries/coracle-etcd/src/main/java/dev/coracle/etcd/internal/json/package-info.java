/** etcd's requests and responses as JSON, translated from and to their bytes. */
@NullMarked
package dev.coracle.etcd.internal.json;

import org.jspecify.annotations.NullMarked;
