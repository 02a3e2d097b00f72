package dev.coracle;

import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.BytesCodec;
import dev.coracle.internal.foundation.records.EnumEncoding;
import dev.coracle.internal.foundation.records.FunctionBasedCodec;
import dev.coracle.internal.foundation.records.ListCodec;
import dev.coracle.internal.foundation.records.NullableCodec;
import dev.coracle.internal.foundation.records.RecordCodec;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serializes values to bytes and deserializes them again. Implementations must be thread-safe.
 *
 * <p>The bytes are stored in logs and snapshots, so later versions of a codec must be able to read what earlier
 * versions wrote. Client sessions store encoded results as replicated state. Encoding a given result must therefore
 * produce the same number of bytes on every member, or else throw on every member.
 *
 * @param <T> the type of the values
 */
public interface Codec<T extends @Nullable Object> {
    /** Serializes a value. The returned array must not be modified afterward. */
    byte[] encode(T value);

    /**
     * Deserializes a value. An implementation must not keep a reference to the array.
     *
     * @throws IllegalArgumentException if the bytes are not a valid encoding
     */
    T decode(byte[] bytes);

    /**
     * Marks a codec that handles only non-null values. A {@link RaftClient} with such a result codec handles null
     * results on the codec's behalf.
     *
     * <p>This matters if the cluster's members have wrapped their result codec in {@link #nullable}, which changes the
     * encoding. The client then wraps a {@code Plain} codec in the same way, so that both sides match. The client never
     * wraps an unmarked codec, because that codec may already read the nullable encoding.
     *
     * @param <T> the type of the values
     */
    interface Plain<T> extends Codec<T> {}

    /**
     * A codec that ignores unknown fields when it decodes a result, so that older clients can read the results of newer
     * members. {@link #records} returns such a codec. Commands and states are always read strictly with
     * {@link #decode}, because a member that ignored a field would diverge from the others.
     *
     * @param <T> the type of the values
     */
    interface LenientForResults<T extends @Nullable Object> extends Codec<T> {
        /** Deserializes the result of a command or query, ignoring any fields that a later version has added. */
        T decodeResult(byte[] bytes);
    }

    /**
     * A codec that can describe the schema of its values. This API calls a schema a shape. Given the writer's schema,
     * an older reader can skip unknown fields anywhere in a result.
     *
     * @param <T> the type of the values
     */
    interface Shaped<T extends @Nullable Object> extends LenientForResults<T> {
        /** Returns this codec's schema in serialized form. Equal types have equal schemas. */
        byte[] shape();

        /**
         * Deserializes a result that was written by a codec with a different schema.
         *
         * @param writersShape the {@link #shape} of the codec that wrote the bytes
         */
        T decodeResult(byte[] bytes, byte[] writersShape);
    }

    /**
     * A function for {@link #ofChecked}, which may throw a checked exception.
     *
     * @param <A> the type of the argument
     * @param <B> the type of the result
     */
    @FunctionalInterface
    interface CheckedFunction<A extends @Nullable Object, B extends @Nullable Object> {
        /** Serializes or deserializes the argument, or throws if it is invalid. */
        B apply(A argument) throws Exception;
    }

    /** Returns a codec that encodes strings as UTF-8. It rejects unpaired surrogates and malformed UTF-8. */
    static Codec<String> utf8() {
        return new Plain<>() {
            @Override
            public byte[] encode(String value) {
                byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
                // Decode again to detect an unpaired surrogate. A CharsetEncoder would, but is many times slower.
                if (!new String(bytes, StandardCharsets.UTF_8).equals(value)) {
                    throw new IllegalArgumentException("text: it has an unpaired surrogate, which UTF-8 cannot hold");
                }
                return bytes;
            }

            @Override
            public String decode(byte[] bytes) {
                try {
                    return StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(bytes))
                            .toString();
                } catch (CharacterCodingException e) {
                    throw new IllegalArgumentException("text: its " + bytes.length + " bytes are no UTF-8", e);
                }
            }
        };
    }

    /** Returns a codec that encodes a {@code Long} as eight bytes in big-endian order. */
    static Codec<Long> int64() {
        return new Plain<>() {
            @Override
            public byte[] encode(Long value) {
                return ByteWriter.bytesOf(value);
            }

            @Override
            public Long decode(byte[] bytes) {
                if (bytes.length != Long.BYTES) {
                    throw new IllegalArgumentException("number: " + bytes.length + " bytes, must be " + Long.BYTES);
                }
                return ByteBuffer.wrap(bytes).getLong();
            }
        };
    }

    /** Returns a codec for raw byte arrays, which copies the array in both directions. */
    static Codec<byte[]> bytes() {
        return new BytesCodec();
    }

    /**
     * Returns a codec for {@code Void}, which encodes to an empty array. Use it for a state machine whose commands have
     * no results.
     */
    static Codec<@Nullable Void> nothing() {
        return new Codec<>() {
            @Override
            public byte[] encode(@Nullable Void value) {
                return new byte[0];
            }

            @Override
            // Suppresses a false warning: the null checker does not recognize that this codec's values may be null.
            @SuppressWarnings("NullAway")
            public @Nullable Void decode(byte[] bytes) {
                if (bytes.length != 0) {
                    throw new IllegalArgumentException("nothing: " + bytes.length + " bytes, must be 0");
                }
                return null;
            }
        };
    }

    /**
     * Returns a codec that delegates to the given functions. Any runtime exception from {@code decode} is reported as
     * an {@link IllegalArgumentException}, meaning that the bytes are invalid.
     *
     * @param encode serializes a value to an array that is not modified afterward
     * @param decode deserializes a value, and must not keep a reference to the array
     */
    static <T extends @Nullable Object> Codec<T> of(
            Function<? super T, byte[]> encode, Function<byte[], ? extends T> decode) {
        Objects.requireNonNull(encode, "encode");
        Objects.requireNonNull(decode, "decode");
        return new Codec<>() {
            @Override
            public byte[] encode(T value) {
                return encode.apply(value);
            }

            @Override
            public T decode(byte[] bytes) {
                try {
                    return decode.apply(bytes);
                } catch (IllegalArgumentException e) {
                    throw e;
                } catch (RuntimeException e) {
                    throw new IllegalArgumentException(bytes.length + " bytes cannot be decoded: " + e, e);
                }
            }
        };
    }

    /**
     * Returns a codec that delegates to functions that may throw checked exceptions, such as the parsers of Protocol
     * Buffers. Any exception from either function is reported as an {@link IllegalArgumentException}, meaning that the
     * value or the bytes are invalid.
     *
     * <pre>{@code
     * static final Codec<Command> COMMANDS = Codec.ofChecked(Command::toByteArray, Command::parseFrom);
     * }</pre>
     *
     * @param encode serializes a value to an array that is not modified afterward
     * @param decode deserializes a value, and must not keep a reference to the array
     */
    static <T extends @Nullable Object> Codec<T> ofChecked(
            CheckedFunction<? super T, byte[]> encode, CheckedFunction<byte[], ? extends T> decode) {
        Objects.requireNonNull(encode, "encode");
        Objects.requireNonNull(decode, "decode");
        return Codec.<T>of(
                value -> call(encode, value, "the value cannot be encoded: "),
                bytes -> call(decode, bytes, "the bytes cannot be decoded: "));
    }

    private static <A extends @Nullable Object, B extends @Nullable Object> B call(
            CheckedFunction<? super A, ? extends B> function, A argument, String problem) {
        try {
            return function.apply(argument);
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw e instanceof IllegalArgumentException known ? known : new IllegalArgumentException(problem + e, e);
        }
    }

    /** Returns a codec that encodes an {@code Integer} as four bytes in big-endian order. */
    static Codec<Integer> int32() {
        return new FunctionBasedCodec<>(
                value -> ByteBuffer.allocate(Integer.BYTES).putInt(value).array(), bytes -> {
                    if (bytes.length != Integer.BYTES) {
                        throw new IllegalArgumentException(
                                "number: " + bytes.length + " bytes, must be " + Integer.BYTES);
                    }
                    return ByteBuffer.wrap(bytes).getInt();
                });
    }

    /**
     * Returns a codec that encodes enum constants by name, in UTF-8. Later versions may reorder the constants, but must
     * not rename them.
     */
    static <E extends Enum<E>> Codec<E> enums(Class<E> type) {
        EnumEncoding constants = new EnumEncoding(type);
        return new FunctionBasedCodec<>(
                constant -> utf8().encode(constant.name()),
                bytes -> type.cast(constants.constant(utf8().decode(bytes))));
    }

    /**
     * Returns a codec that adds support for {@code null} to the given codec. It encodes {@code null} as an empty array,
     * and any other value as the byte 1 followed by the value's encoding.
     */
    static <T> Codec<@Nullable T> nullable(Codec<T> codec) {
        return new NullableCodec<>(Objects.requireNonNull(codec, "codec"));
    }

    /**
     * Returns a codec for lists, which encodes the elements in order with the given codec. The caller may modify a
     * decoded list.
     */
    static <T extends @Nullable Object> Codec<List<T>> list(Codec<T> element) {
        return new ListCodec<>(Objects.requireNonNull(element, "element"));
    }

    /**
     * Returns a codec for a record, or for a sealed interface whose permitted subtypes are records, enums or other
     * sealed interfaces. This is the usual way to serialize commands.
     *
     * <pre>{@code
     * sealed interface Command {
     *     record Receive(String item, int count) implements Command {}
     *     record Ship(String item, int count, Instant at) implements Command {}
     * }
     *
     * static final Codec<Command> COMMANDS = Codec.records(Command.class);
     * }</pre>
     *
     * <p><b>Supported fields.</b> A field (record component) may be a primitive or its wrapper, a {@code String},
     * {@code BigDecimal}, {@code BigInteger}, {@code UUID}, {@code URI} or {@code Currency}, a {@code java.time} value,
     * an enum, another record or sealed interface, or an array, {@code List}, {@code Set}, {@code Map} or
     * {@code Optional} of these. Every non-primitive field may be {@code null}. Generic records and sealed interfaces
     * are supported if the field gives their type arguments, as in {@code Page<String>}. Sorted sets and maps
     * ({@code Sorted}, {@code Navigable} or {@code Tree}) must use natural ordering.
     *
     * <p><b>Determinism.</b> Equal values have equal encodings on every machine and Java version. The iteration order
     * of a decoded set or map therefore depends only on its elements, not on insertion order; use a {@code List} if
     * order matters. The caller may modify decoded collections. A {@code URI} keeps its spelling, so the encodings of
     * equal URIs may differ in case. Every member's JDK must know each currency and time zone in use, and must have the
     * same rules for the zone. An {@code OffsetDateTime} needs no zone rules.
     *
     * <p><b>Schema evolution.</b> Encoded values are stored in logs and snapshots, so later versions of the types must
     * be able to read them. A later version may:
     *
     * <ul>
     *   <li>add or reorder permitted subtypes and enum constants;
     *   <li>add fields at the end of a record. In older data, such a field is 0, {@code false}, {@code null}, or an
     *       empty collection or {@code Optional}, and the constructor must accept that value;
     *   <li>rename fields, if it confirms that with {@link RaftBuilder#acceptCodecShape};
     *   <li>widen {@code short} to {@code int}, {@code int} to {@code long}, or {@code float} to
     *       {@code double};
     *   <li>make a set or map sorted, if it never contained a {@code null} element or key;
     *   <li>move a record to another package, enclosing type or permitted sealed interface.
     * </ul>
     *
     * <p>A later version must not rename or remove a permitted subtype or enum constant, and must not remove, reorder
     * or insert fields. The leader refuses a command with a new field, subtype or constant while it knows of a member that
     * lacks it. A member that still receives such a value stops and asks to be upgraded, because it must not skip a
     * command that others apply. Callers, by contrast, ignore unknown trailing fields of a result.
     *
     * <p><b>Schema check.</b> Members, clients, restores and the store's maps compare their records with those that
     * wrote the data, even if the codec is wrapped in {@link #nullable} or {@link #list}. They refuse to continue if a
     * field has moved, or has another name or an incompatible type. Members also refuse a renamed subtype or constant.
     * Removing a trailing field, like any other rollback, is detected only when a value cannot be decoded.
     *
     * <p><b>Validation.</b> Decoding calls each record's constructor. The constructor may reject values, but its rules
     * must never change, because a member that cannot decode a command stops. Validation that depends on the time or
     * the state belongs in {@link StateMachine#apply}.
     *
     * <p>The records need not be public. In a named module, a package whose records are not both public and exported
     * must be opened to {@code dev.coracle}. Creating the codec inspects the types by reflection, so keep it in a
     * constant.
     *
     * @throws IllegalArgumentException if a field has an unsupported type; the message names the field and the
     *     supported types
     */
    static <T> Codec<T> records(Class<T> type) {
        return new RecordCodec<>(type);
    }
}
