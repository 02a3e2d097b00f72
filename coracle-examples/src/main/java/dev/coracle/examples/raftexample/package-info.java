/**
 * A port of etcd's {@code contrib/raftexample}, which can join the same clusters as the Go program. It shows how to use
 * the node without the framework. Start with {@link dev.coracle.examples.raftexample.RaftexampleNode}.
 */
@NullMarked
package dev.coracle.examples.raftexample;

import org.jspecify.annotations.NullMarked;
