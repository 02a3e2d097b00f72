package dev.coracle.entities.internal.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Reader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a sequence of JSON objects, one at a time, as maps, lists, strings, booleans and {@link Numeral}s. The objects may
 * span lines, and may be enclosed in an array. The input must be in UTF-8, and may have a byte order mark.
 */
public final class JsonObjectReader {
    /**
     * The maximum number of characters in one object's strings, numbers and distinct field names. Together with the
     * other limits, this bounds the reader's memory.
     */
    private static final int MAX_CHARS = 16 << 20;

    /** The maximum length of one string, number or field name. A value of 1 MiB has fewer digits than this. */
    private static final int MAX_TOKEN_CHARS = 4 << 20;

    /** The additional characters that each distinct field name counts as, for its entries in hash tables. */
    private static final int NAME_OVERHEAD_CHARS = 32;

    /** The maximum number of values in one JSON object. One command could not store this many values anyway. */
    private static final int MAX_VALUES = 1_200_000;

    private static final JsonFactory JSON = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNumberLength(MAX_TOKEN_CHARS)
                    .maxStringLength(MAX_TOKEN_CHARS)
                    .maxNameLength(MAX_TOKEN_CHARS)
                    .build())
            // Do not intern JSON field names. They may be the keys of the application's maps, so their number is
            // unbounded.
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
            .build();

    /** A JSON number, kept as text so that no precision is lost. */
    record Numeral(String text) {
        @Override
        public String toString() {
            return text;
        }
    }

    private final CheckedInputStream in;
    private final JsonParser parser;

    /** The current object's field names, so that a repeated name is kept only once. */
    private Map<String, String> names = new HashMap<>();

    private long line;
    private long chars;
    private int values;

    public JsonObjectReader(InputStream file) throws IOException {
        in = new CheckedInputStream(file, new CRC32C());
        parser = JSON.createParser(in);
        // Jackson skips a byte order mark, and needs a Reader only for an encoding other than UTF-8.
        if (parser.getInputSource() instanceof Reader) {
            throw new IOException("line 1: is not text in UTF-8; save the file as UTF-8");
        }
    }

    /** Returns the number of the line on which the last object began. */
    public long line() {
        return line;
    }

    /** Skips the rest of the input, and returns the checksum of all of it. */
    public long checksum() throws IOException {
        in.transferTo(OutputStream.nullOutputStream());
        return in.getChecksum().getValue();
    }

    /** Returns the next object, or null at the end of the input. Throws an exception that names the line of an error. */
    public @Nullable Map<String, @Nullable Object> next() throws IOException {
        boolean isInObject = false;
        try {
            JsonToken token = parser.nextToken();
            while (token == JsonToken.START_ARRAY || token == JsonToken.END_ARRAY) {
                token = parser.nextToken();
            }
            if (token == null) {
                return null;
            }
            line = parser.currentTokenLocation().getLineNr();
            if (token != JsonToken.START_OBJECT) {
                throw new IOException(
                        "line " + line + ": must be a JSON object, such as {\"key\":\"alice\",\"state\":{}}");
            }
            isInObject = true;
            chars = 0;
            values = 0;
            names = new HashMap<>();
            return readObject();
        } catch (StreamConstraintsException e) {
            throw tooLarge(isInObject ? line : parser.currentLocation().getLineNr(), e);
        } catch (JsonProcessingException e) {
            String field = parser.getParsingContext().pathAsPointer().toString().replace('/', '.');
            throw new IOException(
                    "line " + (isInObject ? line : parser.currentLocation().getLineNr()) + ": "
                            + (isInObject && !field.isEmpty() ? field.substring(1) + ": " : "")
                            + "is not valid JSON in UTF-8: " + e.getOriginalMessage()
                            + (e.getOriginalMessage().contains("UTF-8") ? "; save the file as UTF-8" : ""),
                    e);
        }
    }

    private static IOException tooLarge(long line, @Nullable Exception cause) {
        return new IOException(
                "line " + line + ": is too large or too deeply nested. A value must not exceed 1 MiB when encoded, so"
                        + " write one object per entity, and move large collections into tables",
                cause);
    }

    private Map<String, @Nullable Object> readObject() throws IOException {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>(4);
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String name = names.computeIfAbsent(parser.currentName(), first -> {
                chars += first.length() + NAME_OVERHEAD_CHARS;
                return first;
            });
            fields.put(name, read(parser.nextToken()));
        }
        return fields;
    }

    private @Nullable Object read(JsonToken token) throws IOException {
        chars += parser.getTextLength();
        if (chars > MAX_CHARS || ++values > MAX_VALUES) {
            throw tooLarge(line, null);
        }
        return switch (token) {
            case START_OBJECT -> readObject();
            case START_ARRAY -> {
                List<@Nullable Object> elements = new ArrayList<>(2);
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    elements.add(read(parser.currentToken()));
                }
                yield elements;
            }
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> new Numeral(parser.getText());
            case VALUE_TRUE, VALUE_FALSE -> token == JsonToken.VALUE_TRUE;
            case VALUE_NULL -> null;
            default -> parser.getText();
        };
    }
}
