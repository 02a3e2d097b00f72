package dev.coracle.server.internal.settings;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.toml.TomlMapper;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.node.text.Utf8Text;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.TypeConversionException;

/** A table in a TOML file. Unknown keys are rejected, so that a typo is not silently ignored. */
final class TomlTable {
    private static final int MAX_FILE_BYTES = 1 << 20;

    private final Path file;
    private final String source;
    private final String name;
    private final JsonNode node;

    private TomlTable(
            Path file, String source, String name, JsonNode node, List<String> keys, UnaryOperator<String> advice)
            throws ConfigException {
        this.file = file;
        this.source = source;
        this.name = name;
        this.node = node;
        if (!node.isObject()) {
            throw new ConfigException(file + ": " + name + ": " + node + " must be a table");
        }
        for (Iterator<String> names = node.fieldNames(); names.hasNext(); ) {
            String key = names.next();
            if (!keys.contains(key)) {
                throw new ConfigException(place(key) + ": " + advice.apply(key));
            }
        }
    }

    /**
     * Reads a file's top-level table.
     *
     * @param keys the keys allowed at the top level
     */
    static TomlTable read(Path file, List<String> keys) throws ConfigException {
        return read(file, keys, unknown -> MisspelledNameMatcher.advice(unknown, keys));
    }

    /** Reads a file's top-level table. {@code advice} maps an unknown key to a hint for the error message. */
    static TomlTable read(Path file, List<String> keys, UnaryOperator<String> advice) throws ConfigException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw new ConfigException(file + ": is too large, must be at most " + MAX_FILE_BYTES + " bytes");
            }
            // No-break spaces come from pasting a web page. As tabs, they are valid between tokens, but not in values.
            String source =
                    Utf8Text.decode(file, bytes).replaceAll("\r\n?", "\n").replace('\u00a0', '\t');
            return new TomlTable(file, source, "", new TomlMapper().readTree(source), keys, advice);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        } catch (NoSuchFileException e) {
            throw new ConfigException(file + ": there is no such file");
        } catch (JsonProcessingException e) {
            JsonLocation at = e.getLocation();
            String place = at == null ? "" : "line " + at.getLineNr() + ", column " + at.getColumnNr() + ": ";
            throw new ConfigException(file + ": " + place + "no TOML: " + firstLine(e.getOriginalMessage()));
        } catch (IOException e) {
            throw new ConfigException(file + ": cannot be read: " + e);
        }
    }

    /** Returns the table at {@code key}, or null if there is none. The table may contain only {@code keys}. */
    @Nullable
    TomlTable table(String key, List<String> keys) throws ConfigException {
        return table(key, keys, unknown -> MisspelledNameMatcher.advice(unknown, keys));
    }

    /** Returns the table at {@code key}, or null. {@code advice} returns the hint for an unknown key in that table. */
    @Nullable
    TomlTable table(String key, List<String> keys, UnaryOperator<String> advice) throws ConfigException {
        JsonNode value = node.get(key);
        return value == null ? null : new TomlTable(file, source, path(key), value, keys, advice);
    }

    /** Returns the array of tables at {@code key}, or an empty list if the key is absent. */
    List<TomlTable> tables(String key, List<String> keys) throws ConfigException {
        List<TomlTable> tables = new ArrayList<>();
        JsonNode array = node.get(key);
        if (array != null) {
            if (!array.isArray()) {
                throw bad(key, "must be an array of tables");
            }
            for (int i = 0; i < array.size(); i++) {
                tables.add(new TomlTable(
                        file,
                        source,
                        path(key) + "[" + i + "]",
                        array.get(i),
                        keys,
                        unknown -> MisspelledNameMatcher.advice(unknown, keys)));
            }
        }
        return tables;
    }

    /**
     * Returns the value at {@code key}, or the elements of its list, as strings for the command-line parser.
     *
     * @param verbatim whether the value must keep its exact spelling, as a name must; an unquoted number may lose it,
     *     because TOML reads {@code 1.10} as 1.1 and {@code 0x10} as 16
     */
    List<String> scalars(String key, boolean verbatim) throws ConfigException {
        JsonNode value = value(key);
        List<String> texts = new ArrayList<>();
        for (JsonNode element : value.isArray() ? value : List.of(value)) {
            if (element.isContainerNode()) {
                throw bad(key, "must be a plain value, not a table or a nested list");
            }
            if (verbatim && !element.isTextual() && !(element.isNumber() && isSpelled(key, element.asText()))) {
                throw bad(key, "must be a string in quotes");
            }
            texts.add(withoutControlCharacters(key, element.asText()));
        }
        return texts;
    }

    private boolean isSpelled(String key, String number) {
        return Pattern.compile("(?m)^[^#\n]*" + key + "[\"']?\\s*=\\s*" + Pattern.quote(number) + "(?![\\w.])")
                .matcher(source)
                .find();
    }

    /**
     * Returns whether {@code key} is present and its value, formatted as JSON, is not one of the strings in
     * {@code neutral}.
     */
    boolean hasOtherThan(String key, String... neutral) {
        return has(key) && !List.of(neutral).contains(node.get(key).toString());
    }

    boolean has(String key) {
        return node.has(key);
    }

    /** Returns the boolean at {@code key}. */
    boolean bool(String key) throws ConfigException {
        JsonNode value = value(key);
        if (!value.isBoolean()) {
            throw bad(key, "must be true or false");
        }
        return value.booleanValue();
    }

    /** Returns the integer at {@code key}, which must be between {@code least} and {@code most}. */
    long integer(String key, long least, long most) throws ConfigException {
        JsonNode value = value(key);
        if (!value.canConvertToExactIntegral()
                || !value.canConvertToLong()
                || value.longValue() < least
                || value.longValue() > most) {
            throw bad(
                    key,
                    "must be a whole number from " + least + " to " + most
                            + (value.isTextual() ? ", without quotes" : ""));
        }
        return value.longValue();
    }

    /**
     * Returns the duration at {@code key}, which must be between {@code least} and {@code most} seconds. The value is a
     * number of seconds, or a string with a unit.
     */
    Duration duration(String key, BigDecimal least, BigDecimal most) throws ConfigException {
        JsonNode value = value(key);
        String rule = "must be a number from " + least + " to " + most
                + " (seconds, without quotes), or have a unit, as in \"5s\"";
        BigDecimal seconds;
        // Infinity and NaN are numbers to TOML, and have no decimal value.
        if (value.isNumber() && Double.isFinite(value.doubleValue())) {
            seconds = value.decimalValue();
        } else if (value.isTextual() && value.textValue().matches(".*[a-zA-Z]")) {
            try {
                seconds = BigDecimal.valueOf(
                        new DurationConverter().convert(value.textValue()).toNanos(), 9);
            } catch (TypeConversionException e) {
                throw bad(key, rule);
            }
        } else {
            throw bad(key, rule);
        }
        if (seconds.compareTo(least) < 0 || seconds.compareTo(most) > 0) {
            throw bad(key, rule);
        }
        return Duration.ofNanos(seconds.movePointRight(9).longValue());
    }

    /** Returns the string at {@code key}. */
    String text(String key) throws ConfigException {
        JsonNode value = value(key);
        if (!value.isTextual()) {
            throw bad(key, "must be a string");
        }
        return withoutControlCharacters(key, value.textValue());
    }

    private String withoutControlCharacters(String key, String text) throws ConfigException {
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw bad(
                    key,
                    "has a no-break space or a control character; retype it, in single quotes if it has backslashes");
        }
        return text;
    }

    /** Creates an exception that names the value at {@code key} and the rule that it violates. */
    ConfigException bad(String key, String rule) {
        JsonNode value = node.get(key);
        return new ConfigException(place(key) + ": " + (value == null ? "is missing," : value) + " " + rule);
    }

    private JsonNode value(String key) throws ConfigException {
        JsonNode value = node.get(key);
        if (value == null) {
            throw new ConfigException(place(key) + ": is missing");
        }
        return value;
    }

    /** Returns the file name and the full key path, as the prefix of an error message. */
    String place(String key) {
        return file + ": " + path(key);
    }

    /** Returns the key's full dotted path. */
    String path(String key) {
        return name.isEmpty() ? key : name + "." + key;
    }

    private static String firstLine(String text) {
        return text.lines().findFirst().orElse("");
    }
}
