package dev.coracle.internal.foundation.extension;

import dev.coracle.Codec;

/** A codec that runs no application code and never blocks, so that a network thread may decode its small values. */
public interface InlineCodec<T> extends Codec<T> {}
