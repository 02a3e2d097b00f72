/** Calls over plain length-prefixed frames, which bypass gRPC between Coracle nodes. */
@NullMarked
package dev.coracle.transport.grpc.internal.frames;

import org.jspecify.annotations.NullMarked;
