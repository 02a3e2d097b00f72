/**
 * The HTTP endpoints on the gRPC port: etcd's JSON gateway, health probes and metrics. The gateway calls the services
 * directly, because a proxy to the gRPC port would double the buffers, and hide clients from the per-connection limits.
 */
@NullMarked
package dev.coracle.etcd.internal.http;

import org.jspecify.annotations.NullMarked;
