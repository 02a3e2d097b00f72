package dev.coracle.examples;

import java.nio.file.Path;
import picocli.CommandLine.ITypeConverter;

/**
 * Reads the path of a data directory.
 *
 * @deprecated use {@link dev.coracle.server.DirectoryConverter}
 */
@Deprecated
public final class DirectoryConverter implements ITypeConverter<Path> {
    /** Creates the converter. The command-line parser, picocli, calls this constructor. */
    public DirectoryConverter() {}

    @Override
    public Path convert(String text) {
        return new dev.coracle.server.DirectoryConverter().convert(text);
    }
}
