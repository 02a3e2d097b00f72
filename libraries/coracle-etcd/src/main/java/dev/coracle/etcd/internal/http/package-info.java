/** The HTTP endpoints on the gRPC port: etcd's JSON gateway, health probes and metrics. */
@NullMarked
package dev.coracle.etcd.internal.http;

import org.jspecify.annotations.NullMarked;
