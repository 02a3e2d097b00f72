package dev.coracle.internal.records;

import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** How the values of one Java type are written and read by a {@link RecordCodec}. */
abstract class ValueType {
    abstract void write(@Nullable Object value, ValueWriter out);

    /** @throws RuntimeException if the bytes are none of a value */
    abstract @Nullable Object read(ValueReader in);

    /** What a component of this type has where the bytes are older than the component. */
    abstract @Nullable Object initial();

    /** Tells whether a value is equal to the initial one. */
    final boolean isInitial(@Nullable Object value) {
        return Objects.equals(initial(), value);
    }

    /** A primitive type, whose bytes are those of the value alone. */
    static final class Primitive<T> extends ValueType {
        private final BiConsumer<ValueWriter, T> writer;
        private final Function<ValueReader, T> reader;
        private final T initial;

        Primitive(T initial, BiConsumer<ValueWriter, T> writer, Function<ValueReader, T> reader) {
            this.writer = writer;
            this.reader = reader;
            this.initial = initial;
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
        T initial() {
            return initial;
        }
    }

    /** A type with {@code null}: each value begins with its size, by {@link ValueWriter#size}. */
    abstract static class Reference extends ValueType {
        /** Writes a value from its size on. */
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
        Object initial() {
            return null;
        }
    }

    /** A type of the JDK whose values have a size. */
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

        /** A type whose values need no size: it is 0. */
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
