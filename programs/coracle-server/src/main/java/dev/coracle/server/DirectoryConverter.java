package dev.coracle.server;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses the path of a data directory on the command line. A path that looks like a quoting mistake, such as one with
 * an unexpanded {@code ~} or variable, is accepted only if the directory already exists. Otherwise the member would
 * create a new directory and start an empty cluster.
 */
public final class DirectoryConverter implements ITypeConverter<Path> {
    private static final Pattern UNEXPANDED = Pattern.compile("^[~\"']|\\$[{(\\w]");
    private static final Pattern INVISIBLE = Pattern.compile("^\\h|\\h$|[\\p{Cc}\\p{Cf}\\ufffd]");

    /** Creates a converter. Called by picocli. */
    public DirectoryConverter() {}

    @Override
    public Path convert(String text) {
        if (text.isEmpty()) {
            throw refusal(text, "must not be empty; the working directory is \".\"");
        }
        Path path;
        try {
            path = Path.of(text);
        } catch (InvalidPathException e) {
            throw refusal(text, "is not a valid path in this locale; try LC_ALL=C.UTF-8");
        }
        if (Files.isDirectory(path)) {
            return path;
        }
        String remedy = "; correct the path, or create the directory if that is its name";
        if (UNEXPANDED.matcher(text).find()) {
            throw refusal(text, "has a ~, a variable or quotes, which only a shell expands" + remedy);
        }
        if (INVISIBLE.matcher(text).find()) {
            throw refusal(text, "has leading or trailing spaces, or invisible or undecodable characters" + remedy);
        }
        return path;
    }

    private static TypeConversionException refusal(String text, String rule) {
        return new TypeConversionException('"' + text.replaceAll("[\\p{Cc}\\p{Cf}]", "?") + "\" " + rule);
    }
}
