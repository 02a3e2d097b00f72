package dev.coracle.internal.foundation.records;

import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The encoding of one Java type in a {@link RecordCodec}. */
abstract class TypeEncoding {
    abstract void write(@Nullable Object value, BinaryValueWriter out);

    /**
     * Reads one value.
     *
     * @throws RuntimeException if the bytes are invalid
     */
    abstract @Nullable Object read(BinaryValueReader in);

    /**
     * Returns the value for a component that is missing from the input, such as one that was added after the input was
     * written.
     */
    abstract @Nullable Object defaultValue();

    boolean isDefault(@Nullable Object value) {
        return Objects.equals(defaultValue(), value);
    }

    /** The encoding of a primitive type, which has no size prefix. */
    static final class Primitive<T> extends TypeEncoding {
        private final BiConsumer<BinaryValueWriter, T> writer;
        private final Function<BinaryValueReader, T> reader;
        private final T defaultValue;

        Primitive(T defaultValue, BiConsumer<BinaryValueWriter, T> writer, Function<BinaryValueReader, T> reader) {
            this.writer = writer;
            this.reader = reader;
            this.defaultValue = defaultValue;
        }

        @Override
        @SuppressWarnings("unchecked") // The cast is safe: the value was read from a record component of type T.
        void write(@Nullable Object value, BinaryValueWriter out) {
            writer.accept(out, (T) value);
        }

        @Override
        T read(BinaryValueReader in) {
            return reader.apply(in);
        }

        @Override
        T defaultValue() {
            return defaultValue;
        }
    }

    /** The encoding of a nullable type. Each value starts with a {@link BinaryValueWriter#size size}. */
    abstract static class Reference extends TypeEncoding {
        /** Writes a value, including its size. */
        abstract void writeValue(Object value, BinaryValueWriter out);

        /** Reads a non-null value whose size prefix has already been read. */
        abstract Object readValue(int size, BinaryValueReader in);

        @Override
        final void write(@Nullable Object value, BinaryValueWriter out) {
            if (value == null) {
                out.size(-1);
            } else {
                writeValue(value, out);
            }
        }

        @Override
        final @Nullable Object read(BinaryValueReader in) {
            int size = in.size();
            return size < 0 ? null : readValue(size, in);
        }

        @Override
        @Nullable
        Object defaultValue() {
            return null;
        }
    }

    /** The encoding of a nullable JDK type, defined by a pair of functions. */
    static final class Sized<T> extends Reference {
        /** Reads a value whose size prefix has already been read. */
        interface Reader<T> {
            T read(int size, BinaryValueReader in);
        }

        private final BiConsumer<BinaryValueWriter, T> writer;
        private final Reader<T> reader;

        Sized(BiConsumer<BinaryValueWriter, T> writer, Reader<T> reader) {
            this.writer = writer;
            this.reader = reader;
        }

        /**
         * Returns an encoding for values that can be read without knowing their size. Each non-null value still has a
         * size prefix, which is always 0.
         */
        static <T> Sized<T> fixed(BiConsumer<BinaryValueWriter, T> writer, Function<BinaryValueReader, T> reader) {
            return new Sized<>(
                    (out, value) -> {
                        out.size(0);
                        writer.accept(out, value);
                    },
                    (size, in) -> {
                        if (size != 0) {
                            throw new IllegalArgumentException("a size of " + size + " must be 0");
                        }
                        return reader.apply(in);
                    });
        }

        @Override
        @SuppressWarnings("unchecked") // The cast is safe: the value was read from a record component of type T.
        void writeValue(Object value, BinaryValueWriter out) {
            writer.accept(out, (T) value);
        }

        @Override
        Object readValue(int size, BinaryValueReader in) {
            return reader.read(size, in);
        }
    }
}
