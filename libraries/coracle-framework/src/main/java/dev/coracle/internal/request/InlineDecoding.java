package dev.coracle.internal.request;

import dev.coracle.Codec;
import dev.coracle.internal.extension.LeveledCodec;
import dev.coracle.internal.records.BytesCodec;
import dev.coracle.internal.records.FunctionBasedCodec;
import dev.coracle.internal.records.RecordCodec;
import java.util.Set;

/**
 * Decides which commands and results are decoded on the network thread that reads them. For a small one, that is faster
 * than waking another thread. Only Coracle's own codecs qualify, because another codec might block the thread.
 */
public final class InlineDecoding {
    public static final int MAX_BYTES = 1 << 10;

    private static final Set<Class<?>> OWN_CODECS = Set.of(
            BytesCodec.class,
            FunctionBasedCodec.class,
            RecordCodec.class,
            Codec.utf8().getClass(),
            Codec.int64().getClass(),
            Codec.nothing().getClass());

    private InlineDecoding() {}

    /** Returns the size of the largest frame whose values the codec may decode on a network thread, or 0 for none. */
    public static int maxBytes(Codec<?> codec) {
        return OWN_CODECS.contains(codec.getClass()) || codec instanceof LeveledCodec ? MAX_BYTES : 0;
    }
}
