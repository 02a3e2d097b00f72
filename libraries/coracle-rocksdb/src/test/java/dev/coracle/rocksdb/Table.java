package dev.coracle.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;

/** Texts under texts, with given options. A command is the code that it runs. */
final class Table extends RocksDbStateMachine<Runnable, Boolean> {
    private final Consumer<Options> settings;
    private final List<String> families;

    Table(Consumer<Options> settings, String... families) {
        this.settings = settings;
        this.families = List.of(families);
    }

    @Override
    protected List<String> columnFamilies() {
        return families;
    }

    @Override
    protected void configure(Options options) {
        settings.accept(options);
    }

    @Override
    public Boolean apply(Runnable command) {
        command.run();
        return true;
    }

    void put(String key, String value) {
        put(bytes(key), bytes(value));
    }

    @Nullable
    String get(String key) {
        byte[] value = get(bytes(key));
        return value == null ? null : text(value);
    }

    List<Map.Entry<String, String>> from(String first, int most) {
        List<Map.Entry<String, String>> rows = new ArrayList<>();
        scan(bytes(first), (key, value) -> rows.add(Map.entry(text(key), text(value))) && rows.size() < most);
        return rows;
    }

    static List<String> rows(RocksDbReader reader, String family) {
        List<String> rows = new ArrayList<>();
        reader.scan(family, new byte[0], (key, value) -> rows.add(text(key) + "=" + text(value)));
        return rows;
    }

    List<String> rows(String family) {
        try (RocksDbView view = openView()) {
            return rows(view, family);
        }
    }

    /** Runs a transaction without a result. */
    void inTransaction(Consumer<RocksDbTransaction> body) {
        transaction(transaction -> {
            body.accept(transaction);
            return true;
        });
    }

    static byte[] bytes(String text) {
        return text.getBytes(ISO_8859_1);
    }

    static String text(byte[] bytes) {
        return new String(bytes, ISO_8859_1);
    }
}
