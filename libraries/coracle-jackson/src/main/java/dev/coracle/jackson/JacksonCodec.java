package dev.coracle.jackson;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import dev.coracle.Codec;
import java.io.IOException;
import java.util.Objects;

/**
 * A codec that serializes values with Jackson, as JSON or in the mapper's binary format. {@code CBORMapper} and
 * {@code SmileMapper} are faster and more compact than JSON.
 *
 * <pre>{@code
 * Codec<Command> commands = JacksonCodec.of(new ObjectMapper(), Command.class);
 * }</pre>
 *
 * <p>As usual with Jackson, an interface with several implementations needs {@code @JsonTypeInfo} and
 * {@code @JsonSubTypes}. {@link Codec#records} needs no annotations.
 *
 * <h2>Requirements for replication</h2>
 *
 * <p>Every member must decode the same bytes to the same value. All members must therefore use mappers with the same
 * settings and modules, and the types must follow these rules:
 *
 * <ul>
 *   <li>Decoding is deterministic. No constructor or deserializer may use the current time, random numbers, or machine
 *       settings such as the time zone or locale.
 *   <li>Collections have a defined order. A {@code Set} or {@code HashMap} keeps its encoded order if it holds enums,
 *       objects without a {@code hashCode} method, or records that contain either. Otherwise it is in hash order. If
 *       an element's own {@code hashCode} uses an enum's, as that of a Kotlin data class may, or if the elements have
 *       {@code @JsonIdentityInfo}, use {@code @JsonDeserialize(as = LinkedHashSet.class)}.
 *   <li>Later versions can read what earlier versions wrote to logs and snapshots. New properties are absent in old
 *       data, and {@code @JsonAlias} keeps old names readable.
 * </ul>
 *
 * <p>Unknown properties are rejected regardless of the mapper's settings, because a member that ignored a newer
 * version's property would diverge from the others. Annotate a type with {@code @JsonIgnoreProperties} to allow them.
 * Unknown properties in the result of a command or query are always ignored.
 *
 * <p>Jackson can write some values that it cannot read, and an unreadable command would stop every member.
 * {@link #encode} therefore reads its output back, and rejects the value if that fails.
 *
 * @param <T> the type of the values
 */
public final class JacksonCodec<T> implements Codec.Plain<T>, Codec.LenientForResults<T> {
    private final JavaType type;
    private final ObjectWriter writer;
    private final ObjectReader reader;
    private final ObjectReader lenientReader;

    private JacksonCodec(ObjectMapper mapper, JavaType type) {
        this.type = type;
        writer = mapper.writerFor(type);
        reader = StableOrderDeserializer.addedTo(mapper)
                .readerFor(type)
                .with(
                        DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                        DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        lenientReader = reader.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    }

    /** Returns a codec for the given class, using the mapper's current settings. */
    public static <T> JacksonCodec<T> of(ObjectMapper mapper, Class<T> type) {
        return new JacksonCodec<>(mapper, mapper.constructType(Objects.requireNonNull(type, "type")));
    }

    /**
     * Returns a codec for a generic type, such as {@code new TypeReference<List<Order>>() {}}, using the mapper's
     * current settings.
     */
    public static <T> JacksonCodec<T> of(ObjectMapper mapper, TypeReference<T> type) {
        return new JacksonCodec<>(mapper, mapper.constructType(Objects.requireNonNull(type, "type")));
    }

    @Override
    public byte[] encode(T value) {
        Objects.requireNonNull(value, "value");
        byte[] bytes;
        try {
            bytes = writer.writeValueAsBytes(value);
        } catch (IOException | RuntimeException e) {
            throw refused("cannot be written", e);
        }
        read(reader, bytes, "is written and cannot be read again");
        return bytes;
    }

    @Override
    public T decode(byte[] bytes) {
        return read(reader, bytes, "cannot be read");
    }

    @Override
    public T decodeResult(byte[] bytes) {
        return read(lenientReader, bytes, "cannot be read");
    }

    private T read(ObjectReader with, byte[] bytes, String fault) {
        T value;
        try {
            value = with.readValue(bytes);
        } catch (IOException | RuntimeException e) {
            throw refused(fault, e);
        }
        if (value == null) {
            throw new IllegalArgumentException(name() + " " + fault + ": null is not allowed; see Codec.nullable");
        }
        return value;
    }

    private String name() {
        return type.getRawClass().getSimpleName();
    }

    /**
     * Creates an exception whose message gives the path of the failing property, such as {@code Order.lines[2].count}.
     */
    private IllegalArgumentException refused(String fault, Exception cause) {
        StringBuilder path = new StringBuilder(name());
        if (cause instanceof JsonMappingException mapping) {
            for (JsonMappingException.Reference step : mapping.getPath()) {
                if (step.getFieldName() != null) {
                    path.append('.').append(step.getFieldName());
                } else {
                    path.append('[').append(step.getIndex()).append(']');
                }
            }
        }
        String text = cause instanceof JsonProcessingException known ? known.getOriginalMessage() : cause.toString();
        return new IllegalArgumentException(path + " " + fault + ": " + text, cause);
    }
}
