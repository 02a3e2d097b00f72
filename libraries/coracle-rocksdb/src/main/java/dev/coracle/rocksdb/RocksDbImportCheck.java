package dev.coracle.rocksdb;

import dev.coracle.node.storage.Directories;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rocksdb.RocksDBException;

/** Checks that a directory holds one whole RocksDB database, and nothing that an import would drop. */
final class RocksDbImportCheck {
    private static final Pattern OWN_FILE = Pattern.compile("CURRENT|IDENTITY|LOCK|LOG(\\.old\\.\\d+)?|archive"
            + "|(MANIFEST|OPTIONS)-\\d+(\\.dbtmp)?|\\d+\\.(sst|ldb|blob|log|dbtmp)(\\.trash)?|"
            + Pattern.quote(Directories.LOST_AND_FOUND));
    private static final Pattern LOG = Pattern.compile("(\\d+)\\.log");
    private static final Pattern MANIFEST = Pattern.compile("MANIFEST-(\\d+)");
    private static final Pattern OPTIONS = Pattern.compile("OPTIONS-(\\d+)");
    private static final Pattern WAL_DIRECTORY = Pattern.compile("(?m)^ *wal_dir=(.+)$");
    private static final Pattern MERGE_OPERATOR = Pattern.compile("(?m)^ *merge_operator=(?!nullptr$)(.+)$");
    private static final Pattern UNREADABLE_TABLE = Pattern.compile("for random read: .*?(\\d+\\.sst):");
    private static final Pattern SPECIAL_REPLAY =
            Pattern.compile("(?m)^ *(allow_2pc=true|inplace_update_support=true|wal_filter=(?!nullptr$).+)$");
    private static final String OPEN_A_COPY = "Copy all its files into one new directory. Open that copy in the same"
            + " way as its application, but without options that name other directories, such as wal_dir, where"
            + " RocksDB would delete the original's files.";

    private RocksDbImportCheck() {}

    /** Explains why RocksDB cannot read the copy of a source, if its own message would mislead. */
    static Optional<String> explain(Path copy, RocksDBException e) {
        String message = String.valueOf(e.getMessage());
        Matcher table = UNREADABLE_TABLE.matcher(message);
        if (table.find() && Files.notExists(copy.resolve(table.group(1)))) {
            return Optional.of("its table " + table.group(1) + " is missing. If it was written with db_paths or"
                    + " cf_paths, copy its rows into an ordinary database, and import that. Otherwise import a complete"
                    + " copy");
        }
        if (RocksDbErrorClassifier.isDamage(e) && !RocksDbErrorClassifier.isNewerFormat(e)) {
            return Optional.of("it is damaged, or only its application can read it, as with encryption, a stacked"
                    + " BlobDB, another table format or recycled logs (" + message + "). Import the database of"
                    + " another replica, or recover this one, which drops the changes that follow any damage: "
                    + OPEN_A_COPY + " Then copy its rows into an ordinary database, and import that");
        }
        return Optional.empty();
    }

    static boolean hasSeveralLogs(Path directory) throws IOException {
        return namesIn(directory).stream().filter(LOG.asMatchPredicate()).count() > 1;
    }

    /** Returns the highest number in the names of one kind of file, or -1. */
    private static long highestNumber(List<String> names, Pattern kind) {
        return names.stream()
                .map(kind::matcher)
                .filter(Matcher::matches)
                .mapToLong(name -> Long.parseLong(name.group(1)))
                .max()
                .orElse(-1);
    }

    private static List<String> namesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .sorted()
                    .toList();
        }
    }

    /** Returns the options with which a database was last opened, or an empty string if it has no OPTIONS file. */
    static String optionsOf(Path directory) throws IOException {
        long newest = highestNumber(namesIn(directory), OPTIONS);
        Path file = directory.resolve(String.format(Locale.ROOT, "OPTIONS-%06d", newest));
        return newest < 0 ? "" : new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    static void requireOneDatabase(Path source) throws IOException {
        if (!Files.exists(source.resolve("CURRENT"))) {
            throw new IOException("it is not a RocksDB database. Pass the directory that has the file CURRENT");
        }
        List<String> names = namesIn(source);
        for (String name : names) {
            if (!OWN_FILE.matcher(name).matches()) {
                throw new IOException(name + " is not a file of RocksDB, and would be lost. Move it away");
            }
        }
        String options = optionsOf(source);
        if (options.isEmpty()) {
            throw new IOException("it has no OPTIONS file, which alone tells how to read its values and where its"
                    + " write-ahead log is. Copy that file too. If it is lost, let RocksDB write another: "
                    + OPEN_A_COPY + " Then close the copy, and import it");
        }
        if (options.contains("TtlCompactionFilter")) {
            throw new IOException("it is a TtlDB, whose values end with a hidden timestamp, and whose rows would no"
                    + " longer expire. Copy its rows into an ordinary database, and import that");
        }
        requireOneMergeOperator(options);
        requireLogs(source, names, options);
        requireOrdinaryReplay(source, names, options);
    }

    /**
     * Refuses logs that a plain RocksDB may replay differently from their application. It skips a TransactionDB's
     * prepared transactions in flushed logs, and reorders the writes of two write policies, which the options do not
     * record. It also lacks the application's WAL filter and its callback for in-place updates.
     */
    private static void requireOrdinaryReplay(Path source, List<String> names, String options) throws IOException {
        Matcher option = SPECIAL_REPLAY.matcher(options);
        if (!option.find()) {
            return;
        }
        for (String name : names) {
            if (LOG.matcher(name).matches() && Files.size(source.resolve(name)) > 0) {
                throw new IOException("it has the option " + option.group(1)
                        + ", so only its application can replay its write-ahead log. " + OPEN_A_COPY
                        + " Finish any prepared transactions, flush all column families, and close the copy. Then"
                        + " import it with only the newest .log file, truncated to 0 bytes");
            }
        }
    }

    /** RocksDB does not miss a write-ahead log, and opens the database without its latest changes. */
    private static void requireLogs(Path source, List<String> names, String options) throws IOException {
        // A checkpoint's options still name the original's logs, which have moved on.
        boolean isCheckpoint = !names.contains("IDENTITY");
        boolean hasLog = highestNumber(names, LOG) >= 0;
        Matcher directory = WAL_DIRECTORY.matcher(options);
        if (!(isCheckpoint && hasLog) && directory.find() && !hasLogsOf(new File(directory.group(1)), source, names)) {
            throw new IOException("its write-ahead log is in " + directory.group(1)
                    + ". Copy the database and all .log files into one directory, and import that. If this"
                    + " directory is a checkpoint or has them all, import a copy whose OPTIONS files lack the line"
                    + " wal_dir");
        }
        if (!isCheckpoint && !hasLog) {
            throw new IOException("its write-ahead log is missing. Copy the .log files too. If all column families"
                    + " were flushed, import a copy with an empty file 0.log");
        }
    }

    private static boolean hasLogsOf(File directory, Path source, List<String> names) {
        File[] logs = directory.listFiles((parent, name) -> LOG.matcher(name).matches());
        if (logs == null || logs.length == 0) {
            // The source comes from another machine, or the logs were moved. Opening a database creates a log, and
            // then a manifest with the next number. An older log may remain from the time before it had that directory.
            return highestNumber(names, LOG) >= highestNumber(names, MANIFEST) - 1;
        }
        return Stream.of(logs)
                .allMatch(log -> source.resolve(log.getName()).toFile().length() == log.length());
    }

    private static List<String> mergeOperatorsIn(String options) {
        return MERGE_OPERATOR
                .matcher(options)
                .results()
                .map(operator -> operator.group(1))
                .distinct()
                .toList();
    }

    /** Compares the source's merge operator with the one with which its copy has just been opened. */
    static void requireSameMergeOperator(String sourceOptions, String copyOptions) throws IOException {
        for (String before : mergeOperatorsIn(sourceOptions)) {
            for (String now : mergeOperatorsIn(copyOptions)) {
                // Older versions of RocksDB store only the name, and not the parameters.
                if (!now.equals(before) && !now.contains("id=" + before + ";")) {
                    throw new IOException("its merge operator is " + before + ", but configure sets " + now
                            + ". Configure the source's operator");
                }
            }
        }
    }

    /** RocksDB does not check merge operators, and would combine a family's operands with the wrong one. */
    private static void requireOneMergeOperator(String options) throws IOException {
        List<String> operators = mergeOperatorsIn(options);
        if (operators.size() > 1) {
            throw new IOException(
                    "its column families have the merge operators " + operators
                            + ", but a state machine has only one. Copy its rows into a new database with put, and import that");
        }
    }
}
