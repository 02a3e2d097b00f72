/**
 * An implementation of etcd's rafthttp protocol, which carries messages and snapshots over HTTP/1.1, so that Coracle
 * nodes and etcd's raftexample nodes can form one cluster.
 *
 * <p>The receiver opens the connections: each node requests two streams from every peer, one for appends and one for
 * all other messages, and reads them as unbounded responses. Messages without a stream are sent by POST. Without TLS,
 * peers are not authenticated.
 */
@NullMarked
package dev.coracle.transport.http;

import org.jspecify.annotations.NullMarked;
