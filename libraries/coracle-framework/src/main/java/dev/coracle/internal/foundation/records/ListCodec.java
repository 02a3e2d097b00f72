package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A codec for lists, which encodes each element with a given codec. Created by {@link Codec#list}. */
public final class ListCodec<T extends @Nullable Object>
        implements Codec.Plain<List<T>>, Codec.LenientForResults<List<T>> {
    private final Codec<T> element;

    /** A wrapper of the element codec that reports every decoding failure as an {@link IllegalArgumentException}. */
    private final Codec<T> guarded;

    public ListCodec(Codec<T> element) {
        this.element = element;
        this.guarded = Codec.of(element::encode, element::decode);
    }

    Codec<T> element() {
        return element;
    }

    @Override
    public byte[] encode(List<T> values) {
        BinaryValueWriter out = new BinaryValueWriter();
        values.forEach(value -> out.bytes(element.encode(value)));
        return out.toByteArray();
    }

    @Override
    public List<T> decode(byte[] bytes) {
        return read(bytes, guarded);
    }

    @Override
    public List<T> decodeResult(byte[] bytes) {
        return read(bytes, Codec.of(element::encode, each -> LenientResultDecoder.decode(element, each)));
    }

    private List<T> read(byte[] bytes, Codec<T> decoder) {
        BinaryValueReader in = new BinaryValueReader(bytes);
        List<T> values = new ArrayList<>();
        while (!in.atEnd()) {
            values.add(decoder.decode(in.bytes()));
        }
        return values;
    }
}
