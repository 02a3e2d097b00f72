/** Shows how to drive the consensus core yourself, as programs for etcd's raft and raft-rs do. */
@NullMarked
package dev.coracle.examples.core;

import org.jspecify.annotations.NullMarked;
