package dev.coracle.internal.foundation.bytes;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Writes and reads one type of value in requests and responses. */
public record WireFormat<T>(BiConsumer<T, ByteWriter> writer, ByteReader.Element<T> reader) {
    public static final WireFormat<VoidResult> NOTHING = new WireFormat<>((none, out) -> {}, in -> VoidResult.DONE);

    /** All remaining bytes, without a length. */
    public static final WireFormat<byte[]> REST = new WireFormat<>((bytes, out) -> out.rest(bytes), ByteReader::rest);

    public static WireFormat<Long> int64(String field) {
        return new WireFormat<>((value, out) -> out.int64(value), in -> in.int64(field));
    }

    public static WireFormat<Integer> int32(String field) {
        return new WireFormat<>((value, out) -> out.int32(value), in -> in.int32(field));
    }

    public static WireFormat<Boolean> bool(String field) {
        return new WireFormat<>((value, out) -> out.bool(value), in -> in.bool(field));
    }

    public static WireFormat<String> text(String field) {
        return new WireFormat<>((value, out) -> out.text(value), in -> in.text(field));
    }

    /** Returns the format of a count that is followed by that many elements. */
    public static <T> WireFormat<List<T>> listOf(String field, WireFormat<T> element) {
        return new WireFormat<>(
                (list, out) -> out.list(list, element.writer), in -> List.copyOf(in.list(field, element.reader)));
    }

    /** Returns the format of a count that is followed by that many keys, each with its value. The order is preserved. */
    public static <K, V> WireFormat<Map<K, V>> mapOf(String field, WireFormat<K> key, WireFormat<V> value) {
        return new WireFormat<>(
                (map, out) -> out.list(
                        map.entrySet(),
                        (entry, each) -> value.write(entry.getValue(), key.write(entry.getKey(), each))),
                in -> Collections.unmodifiableMap(in.map(field, key.reader, value.reader)));
    }

    /** Returns the format that consists of a record's components, in their order. See {@link RecordFormat}. */
    public static <T extends Record> WireFormat<T> fieldsOf(Class<T> type) {
        return RecordFormat.of(type);
    }

    /** Returns a format that refuses trailing bytes. Other formats ignore them, so that later versions can add fields. */
    public WireFormat<T> exact(String name) {
        return new WireFormat<>(writer, in -> {
            T value = read(in);
            in.end(name);
            return value;
        });
    }

    /** Returns a format that begins with the value's length, so that later versions can add fields to it. */
    public WireFormat<T> delimited(String field) {
        return new WireFormat<>((value, out) -> out.bytes(encode(value)), in -> decode(in.bytes(field)));
    }

    public ByteWriter write(T value, ByteWriter out) {
        writer.accept(value, out);
        return out;
    }

    public T read(ByteReader in) throws MalformedException {
        return reader.read(in);
    }

    public byte[] encode(T value) {
        return write(value, new ByteWriter()).toByteArray();
    }

    public T decode(byte[] bytes) throws MalformedException {
        return read(new ByteReader(bytes));
    }
}
