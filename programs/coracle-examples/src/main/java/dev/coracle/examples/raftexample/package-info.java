/**
 * A port of etcd's {@code contrib/raftexample}, whose nodes can form one cluster with those of the Go program. It shows
 * how to use {@code RaftNode} directly, without Coracle's higher-level API. Start with
 * {@link dev.coracle.examples.raftexample.RaftexampleNode}.
 */
@NullMarked
package dev.coracle.examples.raftexample;

import org.jspecify.annotations.NullMarked;
