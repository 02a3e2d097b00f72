/** What the port serves beside gRPC: etcd's JSON gateway, its probes and its metrics. */
@NullMarked
package dev.coracle.etcd.internal.http;

import org.jspecify.annotations.NullMarked;
