package dev.coracle;

import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.records.BytesCodec;
import dev.coracle.internal.records.EnumType;
import dev.coracle.internal.records.ListCodec;
import dev.coracle.internal.records.NullableCodec;
import dev.coracle.internal.records.PlainCodec;
import dev.coracle.internal.records.RecordCodec;
import dev.coracle.internal.records.TypeCodec;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Values as bytes. May be called by any number of threads at once. The bytes are kept in logs and snapshots: a later
 * version must read what an earlier one wrote. Sessions keep encoded results as replicated state, so for one result a codec must
 * produce as many bytes on every member, or throw an exception on every member.
 *
 * @param <T> the values
 */
public interface Codec<T extends @Nullable Object> {
    /** The bytes of a value, in an array that nobody changes afterwards. */
    byte[] encode(T value);

    /**
     * The value of some bytes. It must not keep the array.
     *
     * @throws IllegalArgumentException if the bytes are none of a value
     */
    T decode(byte[] bytes);

    /**
     * A codec that expects its own bytes alone, without the wrapping of {@link #nullable}. If the members' results are wrapped,
     * a {@link RaftClient} with such a codec unwraps them. Any other codec of the application gets the bytes as they are, since
     * it may unwrap them itself.
     *
     * @param <T> the values
     */
    interface Plain<T> extends Codec<T> {}

    /**
     * A codec of commands whose format grows with Coracle's releases, as the store's does. Members and clients that use it send
     * a command only after the cluster requires its level. An application's own commands use {@link
     * RaftBuilder#commandVersion} instead.
     *
     * @param <T> the commands
     */
    interface Leveled<T> extends Codec<T> {
        /** The {@linkplain MemberReport#formatLevel level} that a command needs, from 5 on; otherwise 0. It must be fast. */
        int levelOf(T command);
    }

    /**
     * A codec that passes over the fields that a later version has added to a result. {@link #records} is one. Commands and states are always read
     * by {@link #decode}, since a member that left out a field would differ from the others.
     *
     * @param <T> the values
     */
    interface LenientForResults<T extends @Nullable Object> extends Codec<T> {
        /** Like {@link #decode}, for the caller of a command or a query. */
        T decodeResult(byte[] bytes);
    }

    /**
     * A codec that can describe its types, so that an earlier version can pass over new components anywhere in a result.
     *
     * @param <T> the values
     */
    interface Shaped<T extends @Nullable Object> extends LenientForResults<T> {
        /** The description. Equal types have equal bytes. */
        byte[] shape();

        /** Decodes a result that a codec with another {@link #shape} has written. */
        T decodeResult(byte[] bytes, byte[] writersShape);
    }

    /** Texts, as UTF-8. Unpaired surrogates and bytes that are no UTF-8 are refused. */
    static Codec<String> utf8() {
        return new Plain<>() {
            @Override
            public byte[] encode(String value) {
                try {
                    ByteBuffer bytes = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(value));
                    byte[] copy = new byte[bytes.remaining()];
                    bytes.get(copy);
                    return copy;
                } catch (CharacterCodingException e) {
                    throw new IllegalArgumentException(
                            "text: it has an unpaired surrogate, which UTF-8 cannot hold", e);
                }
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

    /** Numbers of 64 bits, as eight bytes with the highest first. */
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

    /** Bytes as they are, copied each way. */
    static Codec<byte[]> bytes() {
        return new BytesCodec();
    }

    /** No value at all, as no bytes: for state machines whose commands have no results. */
    static Codec<@Nullable Void> nothing() {
        return new Codec<>() {
            @Override
            public byte[] encode(@Nullable Void value) {
                return new byte[0];
            }

            @Override
            @SuppressWarnings("NullAway") // The checker does not see that this codec's values may be null.
            public @Nullable Void decode(byte[] bytes) {
                if (bytes.length != 0) {
                    throw new IllegalArgumentException("nothing: " + bytes.length + " bytes, must be 0");
                }
                return null;
            }
        };
    }

    /**
     * A codec of two functions. What {@code decode} throws, whatever it is, says that the bytes are none of a value.
     *
     * @param encode returns an array that nobody changes afterwards
     * @param decode must not keep the array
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

    /** Numbers of 32 bits, as four bytes with the highest first. */
    static Codec<Integer> int32() {
        return new PlainCodec<>(
                value -> ByteBuffer.allocate(Integer.BYTES).putInt(value).array(), bytes -> {
                    if (bytes.length != Integer.BYTES) {
                        throw new IllegalArgumentException(
                                "number: " + bytes.length + " bytes, must be " + Integer.BYTES);
                    }
                    return ByteBuffer.wrap(bytes).getInt();
                });
    }

    /** The constants of an enum, as their names in UTF-8: the order of the constants may change, a name must not. */
    static <E extends Enum<E>> Codec<E> enums(Class<E> type) {
        EnumType constants = new EnumType(type);
        return new PlainCodec<>(
                constant -> utf8().encode(constant.name()),
                bytes -> type.cast(constants.constant(utf8().decode(bytes))));
    }

    /** Values or {@code null}: no bytes for {@code null}, else a 1 and the bytes of the value. */
    static <T> Codec<@Nullable T> nullable(Codec<T> codec) {
        return new NullableCodec<>(Objects.requireNonNull(codec, "codec"));
    }

    /** Lists, as the bytes of one element after the other. A list that was decoded belongs to the caller. */
    static <T extends @Nullable Object> Codec<List<T>> list(Codec<T> element) {
        return new ListCodec<>(Objects.requireNonNull(element, "element"));
    }

    /**
     * Records by their components, and sealed interfaces whose permitted types are records, enums or further sealed
     * interfaces: the usual shape of commands.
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
     * <p>A component may be of a primitive type or its box, {@code String}, {@code BigDecimal}, {@code BigInteger}, {@code
     * UUID}, {@code URI}, {@code Currency}, a value of {@code java.time}, an enum, another record, such a sealed interface, or
     * an array, {@code List}, {@code Set}, {@code Map} or {@code Optional} of these. All but primitive values may be
     * {@code null}. Equal values have equal bytes, on each machine and with each version of Java. For this, sets and maps are
     * decoded in an order that depends on their elements alone and not on how they were built: use a {@code List} where the
     * order says something. Collections that were decoded belong to the caller, who may change them.
     *
     * <p>Generic records and sealed interfaces may be components with their type arguments, as in {@code Page<String>}. Sorted
     * sets and maps ({@code Sorted}, {@code Navigable} or {@code Tree}) must have their natural order. A {@code URI} keeps its
     * spelling, so equal ones may differ in case. The JDK of every member must know each currency and time zone that is used,
     * and have the same rules for the zone; an {@code OffsetDateTime} needs no rules.
     *
     * <p>Logs and snapshots keep the bytes, so later versions of the types must be able to read them. A later version may
     *
     * <ul>
     *   <li>add permitted types and constants of enums, and change their order;
     *   <li>add components at the end of a record. Where the bytes are older, such a component is 0, {@code false}, {@code
     *       null}, or empty if it is a collection or an {@code Optional}, and the constructor must accept that;
     *   <li>rename components, and widen them: {@code short} to {@code int}, {@code int} to {@code long}, {@code float} to
     *       {@code double};
     *   <li>make a set or a map sorted, if it never had a {@code null} element or key;
     *   <li>move records to another package, enclosing type or permitted sealed interface.
     * </ul>
     *
     * <p>A later version must not rename or remove a permitted type or a constant, nor remove components, change their
     * order or put new ones before others. Members of both versions can run together until the first value is proposed
     * that uses something new. An older member that gets such a value stops and asks for an update, since it must not
     * skip what others apply. Callers do pass over the unknown last components of a result.
     *
     * <p>A member stores the names and types of its commands, results, topics and {@link RaftBuilder#stateCodec state} in its data
     * directory, also if they are inside {@link #nullable} or {@link #list}. It refuses to start if a component has moved or has
     * an incompatible type, or a permitted type or constant was renamed; see {@link RaftBuilder#acceptCodecShape}. A removal
     * at the end, like any other rollback, is noticed only when a value cannot be decoded.
     *
     * <p>Decoding calls the constructor of each record. The constructor may refuse values, but by rules that never change:
     * each member that cannot decode a command stops. A rule that depends on the time or on the state belongs in {@link
     * StateMachine#apply}.
     *
     * <p>The records need not be public. In a module, the package of records that are not both public and exported must be
     * opened to {@code dev.coracle}. Making the codec inspects the types; keep it in a constant.
     *
     * @throws IllegalArgumentException if a component cannot be encoded; the text names it and what is allowed
     */
    static <T> Codec<T> records(Class<T> type) {
        return new RecordCodec<>(type);
    }

    /**
     * The values, or {@code null}, of {@code Void} or of any reference type that a component of {@link #records} may have, such as {@code
     * List<Booking>}. It has the same bytes and rules. This is for libraries that find types by reflection.
     *
     * @throws IllegalArgumentException if the type cannot be encoded
     */
    static Shaped<@Nullable Object> ofType(Type type) {
        return new TypeCodec(type);
    }
}
