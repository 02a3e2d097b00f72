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
 * Values as JSON, or in the binary format of the mapper: {@code new CBORMapper()} and {@code new SmileMapper()} make shorter
 * bytes in less time.
 *
 * <pre>{@code
 * Codec<Command> commands = JacksonCodec.of(new ObjectMapper(), Command.class);
 * }</pre>
 *
 * <p>An interface with several implementations needs {@code @JsonTypeInfo} and {@code @JsonSubTypes}, as anywhere with
 * Jackson; {@link Codec#records} does without.
 *
 * <h2>What replication needs</h2>
 *
 * <p>Each member decodes the same bytes and must get the same value. So all members use mappers with the same settings and
 * modules, and
 *
 * <ul>
 *   <li>a value contains all that it says: no constructor or deserializer fills in the time, chance, or a setting of the
 *       machine, its time zone and language included;
 *   <li>collections have an order. Jackson makes a {@code HashSet} of a {@code Set}, which iterates over enums and other
 *       objects without a {@code hashCode} of their own in another order on each member: {@code @JsonDeserialize(as =
 *       LinkedHashSet.class)} keeps that of the bytes;
 *   <li>later versions read what earlier ones wrote, since logs and snapshots keep it. New properties are absent there, and
 *       {@code @JsonAlias} keeps old names readable.
 * </ul>
 *
 * <p>A property that the type does not know is refused, whatever the mapper says: a later version wrote it, and a member
 * that left it out would go on with another state than the others. {@code @JsonIgnoreProperties} at a type allows it there.
 * The caller of a command or a query passes over the unknown properties of its result.
 *
 * <p>Jackson can write some types that it cannot read, and a command that no member can read would stop them all. So {@link
 * #encode} reads what it wrote, and refuses the value if that fails.
 *
 * @param <T> the values
 */
public final class JacksonCodec<T> implements Codec.Plain<T>, Codec.LenientForResults<T> {
    private final JavaType type;
    private final ObjectWriter writer;
    private final ObjectReader reader;
    private final ObjectReader lenientReader;

    private JacksonCodec(ObjectMapper mapper, JavaType type) {
        this.type = type;
        writer = mapper.writerFor(type);
        reader = mapper.readerFor(type)
                .with(
                        DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                        DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        lenientReader = reader.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    }

    /** A codec with the settings that the mapper has now. */
    public static <T> JacksonCodec<T> of(ObjectMapper mapper, Class<T> type) {
        return new JacksonCodec<>(mapper, mapper.constructType(Objects.requireNonNull(type, "type")));
    }

    /** A codec of a generic type, {@code new TypeReference<List<Order>>() {}}, with the settings that the mapper has now. */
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
            throw new IllegalArgumentException(name() + " " + fault + ": null is no value; see Codec.nullable");
        }
        return value;
    }

    private String name() {
        return type.getRawClass().getSimpleName();
    }

    /** Names the property by its path from the value on, as in {@code Order.lines[2].count}. */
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
