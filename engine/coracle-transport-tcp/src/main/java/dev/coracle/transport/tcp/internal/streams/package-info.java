/** The streams of Raft messages to and from peers, with queueing and reconnection. */
@NullMarked
package dev.coracle.transport.tcp.internal.streams;

import org.jspecify.annotations.NullMarked;
