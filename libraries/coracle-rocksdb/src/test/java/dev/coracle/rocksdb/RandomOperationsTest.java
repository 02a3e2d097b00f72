package dev.coracle.rocksdb;

import static dev.coracle.rocksdb.Table.bytes;
import static dev.coracle.rocksdb.Table.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.CommandRefusedException;
import dev.coracle.StateMachine.PinnedState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.AbstractComparator;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.CompactionStyle;
import org.rocksdb.ComparatorOptions;
import org.rocksdb.HashSkipListMemTableConfig;
import org.rocksdb.IndexType;
import org.rocksdb.Options;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;

/**
 * Random operations on real RocksDB give the same answers as on a {@link TreeMap}, whatever the options are and whenever it
 * flushes, compacts or returns to a checkpoint. {@code -Dcoracle.seed=N} repeats one seed, {@code -Dcoracle.seeds=N} runs more.
 */
@Tag("slow")
class RandomOperationsTest {
    private static final int STEPS = 600;

    /** Few, so that keys collide; with the smallest byte, and one that is negative in Java. */
    private static final String LETTERS = "\0aAb\u00ff";

    @TempDir
    private Path root;

    private final Random random = new Random();
    private final List<Consumer<Options>> settings = new ArrayList<>();
    private final List<String> chosen = new ArrayList<>();
    private final Table table = new Table(options -> settings.forEach(setting -> setting.accept(options)));
    private @Nullable AbstractComparator comparator;
    private boolean merges;
    private TreeMap<String, String> model = new TreeMap<>();
    private final List<Checkpoint> checkpoints = new ArrayList<>();
    private final List<Pinned> pins = new ArrayList<>();
    private int directories;

    private record Checkpoint(Path directory, TreeMap<String, String> rows) {}

    private record Pinned(PinnedState state, RocksDbView view, TreeMap<String, String> rows) {}

    static LongStream seeds() {
        Long only = Long.getLong("coracle.seed");
        return only == null ? LongStream.rangeClosed(1, Long.getLong("coracle.seeds", 12)) : LongStream.of(only);
    }

    @AfterEach
    void close() {
        table.close();
        if (comparator != null) {
            comparator.close();
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void theMachineAnswersLikeASortedMap(long seed) throws Exception {
        // Neighbouring seeds would begin with nearly the same numbers.
        random.setSeed(new Random(seed).nextLong());
        RocksDbLibraryLoader.load();
        chooseOptions();
        System.out.println("RandomOperationsTest: seed " + seed + " with " + chosen);
        table.open(newDirectory());
        for (int step = 0; step < STEPS; step++) {
            if (random.nextInt(12) == 0) {
                maintain();
            } else {
                operate();
            }
        }
        pins.add(new Pinned(table.digest().orElseThrow(), table.openView(), model));
        checkPins();
    }

    private void chooseOptions() {
        if (maybe("reversed", 5, options -> options.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR))) {
            model = new TreeMap<>(Comparator.reverseOrder());
        } else if (maybe("caseless", 4, options -> options.setComparator(comparator))) {
            comparator = caseless(random.nextBoolean());
            model = new TreeMap<>(Comparator.comparing(RandomOperationsTest::folded));
        } else if (maybe("fixed prefix", 2, options -> options.useFixedLengthPrefixExtractor(2))) {
            maybe(
                    "hashed memtable",
                    2,
                    options -> options.setMemTableConfig(new HashSkipListMemTableConfig().setBucketCount(64))
                            .setAllowConcurrentMemtableWrite(false));
            maybe("prefix filter", 2, options -> options.setMemtablePrefixBloomSizeRatio(0.01));
        } else if (maybe("capped prefix", 2, options -> options.useCappedPrefixExtractor(2))) {
            maybe(
                    "hash index",
                    2,
                    options -> options.setTableFormatConfig(
                            new BlockBasedTableConfig().setIndexType(IndexType.kHashSearch)));
            maybe(
                    "hashed buffer",
                    2,
                    options -> options.setAllowConcurrentMemtableWrite(false)
                            .setMemTableConfig(new HashSkipListMemTableConfig().setBucketCount(16)));
        }
        merges = maybe("merges", 2, options -> options.setMergeOperatorName("stringappend"));
        maybe("early merges", 4, options -> options.setMaxSuccessiveMerges(2));
        maybe("small buffers", 2, options -> options.setWriteBufferSize(64 << 10));
        maybe(
                "in place",
                3,
                options -> options.setAllowConcurrentMemtableWrite(false).setInplaceUpdateSupport(true));
        if (comparator == null) {
            // Blob files compare keys by their bytes.
            maybe("blobs", 3, options -> options.setEnableBlobFiles(true).setEnableBlobGarbageCollection(true));
        }
        maybe("universal", 3, options -> options.setCompactionStyle(CompactionStyle.UNIVERSAL));
        maybe("compaction by age", 4, options -> options.setTtl(1).setPeriodicCompactionSeconds(1));
        maybe("few range deletions", 4, options -> options.setMemtableMaxRangeDeletions(8));
        maybe("ranges from deletions", 4, options -> options.setMinTombstonesForRangeConversion(2));
        maybe("small manifest", 3, options -> options.setMaxManifestFileSize(1));
    }

    private boolean maybe(String name, int oneIn, Consumer<Options> setting) {
        return random.nextInt(oneIn) == 0 && chosen.add(name) && settings.add(setting);
    }

    private static String folded(String key) {
        return key.toLowerCase(Locale.ROOT);
    }

    private static AbstractComparator caseless(boolean direct) {
        try (ComparatorOptions options = new ComparatorOptions().setUseDirectBuffer(direct)) {
            return new AbstractComparator(options) {
                @Override
                public String name() {
                    return "caseless";
                }

                @Override
                public int compare(ByteBuffer one, ByteBuffer other) {
                    return read(one).compareTo(read(other));
                }

                private String read(ByteBuffer key) {
                    byte[] bytes = new byte[key.remaining()];
                    key.get(bytes);
                    return folded(text(bytes));
                }
            };
        }
    }

    private void operate() {
        String key = key();
        switch (random.nextInt(10)) {
            case 8, 9 -> transact();
            case 0, 1, 2 -> {
                String value = value();
                table.put(key, value);
                model.put(key, value);
            }
            case 3 -> {
                table.delete(bytes(key));
                model.remove(key);
            }
            case 4 -> writeBatch();
            case 5 -> assertThat(table.get(key)).isEqualTo(model.get(key));
            case 6 -> {
                int most = 1 + random.nextInt(20);
                assertRows(
                        table.from(key, most),
                        model.tailMap(key).entrySet().stream().limit(most).toList());
            }
            default -> {
                try (RocksIterator rows = table.db().newIterator()) {
                    rows.seekForPrev(bytes(key));
                    Map.Entry<String, String> floor = model.floorEntry(key);
                    assertThat(rows.isValid() ? text(rows.value()) : null)
                            .isEqualTo(floor == null ? null : floor.getValue());
                }
            }
        }
    }

    private void transact() {
        TreeMap<String, String> changed = new TreeMap<>(model);
        boolean refuses = random.nextInt(4) == 0;
        try {
            table.inTransaction(transaction -> {
                for (int left = random.nextInt(12); left > 0; left--) {
                    operate(transaction, changed);
                }
                if (refuses) {
                    throw new CommandRefusedException("no");
                }
            });
            model = changed;
        } catch (CommandRefusedException e) {
            assertThat(refuses).isTrue();
        }
    }

    private void operate(RocksDbTransaction transaction, TreeMap<String, String> changed) {
        String key = key();
        switch (random.nextInt(7)) {
            case 0, 1, 2 -> {
                String value = value();
                transaction.put(bytes(key), bytes(value));
                changed.put(key, value);
            }
            case 3 -> {
                transaction.delete(bytes(key));
                changed.remove(key);
            }
            case 4 -> {
                String end = key + key();
                try {
                    changed.subMap(key, end).clear();
                } catch (IllegalArgumentException reversed) {
                    assertThatThrownBy(() -> transaction.deleteRange(bytes(key), bytes(end)))
                            .isInstanceOf(IllegalArgumentException.class);
                    return;
                }
                transaction.deleteRange(bytes(key), bytes(end));
            }
            default -> checkReads(transaction, changed);
        }
    }

    private void checkReads(RocksDbReader reader, TreeMap<String, String> expected) {
        String key = key();
        byte[] value = reader.get(bytes(key));
        assertThat(value == null ? null : text(value)).isEqualTo(expected.get(key));
        int most = 1 + random.nextInt(20);
        List<Map.Entry<String, String>> rows = new ArrayList<>();
        reader.scan(bytes(key), (each, its) -> rows.add(Map.entry(text(each), text(its))) && rows.size() < most);
        assertRows(rows, expected.tailMap(key).entrySet().stream().limit(most).toList());
    }

    private void writeBatch() {
        TreeMap<String, String> changed = new TreeMap<>(model);
        List<RocksDbStateMachine.Changes> changes = new ArrayList<>();
        boolean possible = true;
        for (int left = random.nextInt(4); left > 0; left--) {
            String key = key();
            String value = value();
            switch (random.nextInt(4)) {
                case 0 -> {
                    changes.add(batch -> batch.put(bytes(key), bytes(value)));
                    changed.put(key, value);
                }
                case 1 -> {
                    changes.add(batch -> batch.singleDelete(bytes(key)));
                    changed.remove(key);
                }
                case 2 -> {
                    changes.add(batch -> batch.merge(bytes(key), bytes(value)));
                    changed.merge(key, value, (old, added) -> old + "," + added);
                    possible &= merges;
                }
                default -> {
                    String end = random.nextBoolean() ? key() : key + key();
                    changes.add(batch -> batch.deleteRange(bytes(key), bytes(end)));
                    try {
                        changed.subMap(key, end).clear();
                    } catch (IllegalArgumentException reversed) {
                        possible = false;
                    }
                }
            }
        }
        RocksDbStateMachine.Changes all = (WriteBatch batch) -> {
            for (RocksDbStateMachine.Changes change : changes) {
                change.addTo(batch);
            }
        };
        if (possible) {
            table.write(all);
            model = changed;
        } else {
            assertThatThrownBy(() -> table.write(all)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    private void maintain() throws Exception {
        switch (random.nextInt(10)) {
            case 0 -> table.db().compactRange();
            case 1, 2 -> {
                Path target = newDirectory();
                table.checkpoint(target);
                checkpoints.add(new Checkpoint(target, new TreeMap<>(model)));
            }
            case 3 -> {
                if (!checkpoints.isEmpty()) {
                    reopen(checkpoints.get(Math.max(0, checkpoints.size() - 1 - random.nextInt(2))));
                }
            }
            case 4 -> checkPins();
            default -> pins.add(new Pinned(table.digest().orElseThrow(), table.openView(), new TreeMap<>(model)));
        }
    }

    /** Fills a working directory as a member does. */
    private void reopen(Checkpoint checkpoint) throws Exception {
        checkPins();
        table.close();
        Path working = newDirectory();
        try (var files = Files.list(checkpoint.directory)) {
            for (Path file : files.toList()) {
                Path copy = working.resolve(file.getFileName());
                if (table.neverChanges(file.toString())) {
                    Files.createLink(copy, file);
                } else {
                    Files.copy(file, copy);
                }
            }
        }
        table.open(working);
        model = new TreeMap<>(checkpoint.rows);
    }

    private void checkPins() throws IOException {
        for (Pinned pin : pins) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            try (PinnedState state = pin.state) {
                state.writeTo(out);
            }
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(out.toByteArray()));
            List<Map.Entry<String, String>> rows = new ArrayList<>();
            while (in.available() > 0) {
                rows.add(Map.entry(text(in.readNBytes(in.readInt())), text(in.readNBytes(in.readInt()))));
            }
            assertRows(rows, List.copyOf(pin.rows.entrySet()));
            try (RocksDbView view = pin.view) {
                checkReads(view, pin.rows);
            }
        }
        pins.clear();
    }

    private void assertRows(List<Map.Entry<String, String>> rows, List<Map.Entry<String, String>> expected) {
        assertThat(comparable(rows)).isEqualTo(comparable(expected));
    }

    /** Of equal keys, RocksDB keeps the last spelling and the map the first. */
    private List<String> comparable(List<Map.Entry<String, String>> rows) {
        return rows.stream()
                .map(row -> (comparator == null ? row.getKey() : folded(row.getKey())) + "=" + row.getValue())
                .toList();
    }

    private String key() {
        StringBuilder key = new StringBuilder();
        for (int left = random.nextInt(4); left > 0; left--) {
            key.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
        }
        return key.toString();
    }

    private String value() {
        return Integer.toString(random.nextInt(1000)).repeat(random.nextInt(10) == 0 ? 2000 : random.nextInt(3));
    }

    private Path newDirectory() throws IOException {
        return Files.createDirectory(root.resolve(Integer.toString(directories++)));
    }
}
