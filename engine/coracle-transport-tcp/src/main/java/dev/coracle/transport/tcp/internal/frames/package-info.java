/** Streams of messages in length-prefixed frames. */
@NullMarked
package dev.coracle.transport.tcp.internal.frames;

import org.jspecify.annotations.NullMarked;
