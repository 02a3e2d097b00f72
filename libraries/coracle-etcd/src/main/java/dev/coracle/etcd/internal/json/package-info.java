/**
 * etcd's requests and responses as JSON, translated from and to their bytes. Protobuf's {@code JsonFormat} is not used,
 * because it needs generated classes, which would tie an application to one version of Protobuf.
 */
@NullMarked
package dev.coracle.etcd.internal.json;

import org.jspecify.annotations.NullMarked;
