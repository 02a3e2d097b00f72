package dev.coracle.internal.records;

import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The encoding of one Java type in a {@link RecordCodec}. */
abstract class ValueType {
    abstract void write(@Nullable Object value, ValueWriter out);

    /** @throws RuntimeException if the bytes are invalid */
    abstract @Nullable Object read(ValueReader in);

    /** The value of a component that is missing from the input, such as one added after the input was written. */
    abstract @Nullable Object defaultValue();

    boolean isDefault(@Nullable Object value) {
        return Objects.equals(defaultValue(), value);
    }

    /** A primitive type, encoded without a size. */
    static final class Primitive<T> extends ValueType {
        private final BiConsumer<ValueWriter, T> writer;
        private final Function<ValueReader, T> reader;
        private final T defaultValue;

        Primitive(T defaultValue, BiConsumer<ValueWriter, T> writer, Function<ValueReader, T> reader) {
            this.writer = writer;
            this.reader = reader;
            this.defaultValue = defaultValue;
        }

        @Override
        @SuppressWarnings("unchecked") // An accessor of this type returned it.
        void write(@Nullable Object value, ValueWriter out) {
            writer.accept(out, (T) value);
        }

        @Override
        T read(ValueReader in) {
            return reader.apply(in);
        }

        @Override
        T defaultValue() {
            return defaultValue;
        }
    }

    /** A nullable type. Each value starts with a {@link ValueWriter#size size}. */
    abstract static class Reference extends ValueType {
        /** Writes a value, including its size. */
        abstract void writeValue(Object value, ValueWriter out);

        /** Reads a value whose size was read. */
        abstract Object readValue(int size, ValueReader in);

        @Override
        final void write(@Nullable Object value, ValueWriter out) {
            if (value == null) {
                out.size(-1);
            } else {
                writeValue(value, out);
            }
        }

        @Override
        final @Nullable Object read(ValueReader in) {
            int size = in.size();
            return size < 0 ? null : readValue(size, in);
        }

        @Override
        @Nullable
        Object defaultValue() {
            return null;
        }
    }

    /** A JDK type whose values have a size. */
    static final class Sized<T> extends Reference {
        /** Reads a value whose size was read. */
        interface Reader<T> {
            T read(int size, ValueReader in);
        }

        private final BiConsumer<ValueWriter, T> writer;
        private final Reader<T> reader;

        Sized(BiConsumer<ValueWriter, T> writer, Reader<T> reader) {
            this.writer = writer;
            this.reader = reader;
        }

        /** A type with a fixed layout, whose size is always written as 0. */
        static <T> Sized<T> fixed(BiConsumer<ValueWriter, T> writer, Function<ValueReader, T> reader) {
            return new Sized<>(
                    (out, value) -> {
                        out.size(0);
                        writer.accept(out, value);
                    },
                    (size, in) -> {
                        ValueTypes.require(size == 0, "a size of " + size + " must be 0");
                        return reader.apply(in);
                    });
        }

        @Override
        @SuppressWarnings("unchecked") // An accessor of this type returned it.
        void writeValue(Object value, ValueWriter out) {
            writer.accept(out, (T) value);
        }

        @Override
        Object readValue(int size, ValueReader in) {
            return reader.read(size, in);
        }
    }
}
