package dev.coracle.internal.requests.retry;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.extension.InlineCodec;
import dev.coracle.internal.foundation.records.BytesCodec;
import dev.coracle.internal.foundation.records.FunctionBasedCodec;
import java.util.Set;

/**
 * Decides which commands and results are decoded on the network thread that reads them. For a small one, that is faster
 * than waking another thread. A codec qualifies only if it runs no application code, which might block the thread.
 * That excludes records, whose constructors belong to the application.
 */
public final class InlineDecoding {
    public static final int MAX_BYTES = 1 << 10;

    private static final Set<Class<?>> OWN_CODECS = Set.of(
            BytesCodec.class,
            FunctionBasedCodec.class,
            Codec.utf8().getClass(),
            Codec.int64().getClass(),
            Codec.nothing().getClass());

    private InlineDecoding() {}

    /** Returns the size of the largest frame whose values the codec may decode on a network thread, or 0 for none. */
    public static int maxBytes(Codec<?> codec) {
        return codec instanceof InlineCodec || OWN_CODECS.contains(codec.getClass()) ? MAX_BYTES : 0;
    }
}
