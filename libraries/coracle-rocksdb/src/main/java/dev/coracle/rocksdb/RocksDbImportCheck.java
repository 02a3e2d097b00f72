package dev.coracle.rocksdb;

import dev.coracle.node.storage.Directories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks that a directory holds one whole RocksDB database, and nothing that an import would drop. */
final class RocksDbImportCheck {
    private static final Pattern OWN_FILE = Pattern.compile("CURRENT|IDENTITY|LOCK|LOG(\\.old\\.\\d+)?|archive"
            + "|(MANIFEST|OPTIONS)-\\d+(\\.dbtmp)?|\\d+\\.(sst|ldb|blob|log|dbtmp)(\\.trash)?|"
            + Pattern.quote(Directories.LOST_AND_FOUND));
    private static final Pattern LOG = Pattern.compile("(\\d+)\\.log");
    private static final Pattern MANIFEST = Pattern.compile("MANIFEST-(\\d+)");
    private static final Pattern WAL_DIRECTORY = Pattern.compile("(?m)^ *wal_dir=(.+)$");

    private RocksDbImportCheck() {}

    /** Returns the highest number in the names of one kind of file, or -1. */
    private static long highestNumber(List<String> names, Pattern kind) {
        return names.stream()
                .map(kind::matcher)
                .filter(Matcher::matches)
                .mapToLong(name -> Long.parseLong(name.group(1)))
                .max()
                .orElse(-1);
    }

    static void requireOneDatabase(Path source) throws IOException {
        if (!Files.exists(source.resolve("CURRENT"))) {
            throw new IOException("it is no RocksDB database. Pass the directory that has the file CURRENT");
        }
        List<String> names;
        try (Stream<Path> files = Files.list(source)) {
            names = files.map(file -> String.valueOf(file.getFileName()))
                    .sorted()
                    .toList();
        }
        // Opening a database creates a write-ahead log, and then a manifest with the next number. An older log may
        // remain from the time before the logs were moved to another directory.
        boolean hasLog = highestNumber(names, LOG) >= highestNumber(names, MANIFEST) - 1;
        for (String name : names) {
            if (!OWN_FILE.matcher(name).matches()) {
                throw new IOException(name + " is no file of RocksDB, and would be lost. Move it away");
            }
            if (!hasLog && name.startsWith("OPTIONS-")) {
                Matcher wal =
                        WAL_DIRECTORY.matcher(Files.readString(source.resolve(name), StandardCharsets.ISO_8859_1));
                if (wal.find()) {
                    throw new IOException("its write-ahead log is in " + wal.group(1)
                            + ". Copy the database and the .log files into one directory, and import that. If this"
                            + " directory already has them all, import a copy without the OPTIONS files");
                }
            }
        }
    }
}
