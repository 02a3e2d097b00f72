package dev.coracle.rocksdb.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import dev.coracle.rocksdb.RocksDbReader;
import dev.coracle.rocksdb.RocksDbStateMachine;
import dev.coracle.rocksdb.RocksDbTransaction;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Function;

/** A file system's tree with quotas. A directory's size is the sum of its children's. */
final class Namespace extends RocksDbStateMachine<Namespace.Command, Long> {
    sealed interface Command {}

    record Create(String path, boolean directory, long size, long quota) implements Command {}

    record Rename(String from, String to) implements Command {}

    record Delete(String path) implements Command {}

    record Trim(long before) implements Command {}

    record Inode(long id, boolean directory, long size, long quota) {}

    /** Maps a parent's ID and a name to an inode. */
    static final String INODES = "inodes";

    /** Maps a log index to its command. */
    private static final String CHANGES = "changes";

    static final Codec<Command> COMMANDS = Codec.records(Command.class);

    /** The format of the database that is imported. */
    static final Codec<Inode> INODE = Codec.ofChecked(
            node -> ByteBuffer.allocate(25)
                    .putLong(node.id)
                    .put((byte) (node.directory ? 1 : 0))
                    .putLong(node.size)
                    .putLong(node.quota)
                    .array(),
            bytes -> {
                var in = new DataInputStream(new ByteArrayInputStream(bytes));
                return new Inode(in.readLong(), in.readBoolean(), in.readLong(), in.readLong());
            });

    private static final long FIRST_NEW_ID = 1L << 32;

    static byte[] key(long parent, String name) {
        byte[] text = name.getBytes(UTF_8);
        return ByteBuffer.allocate(Long.BYTES + text.length)
                .putLong(parent)
                .put(text)
                .array();
    }

    @Override
    protected List<String> columnFamilies() {
        return List.of(INODES, CHANGES);
    }

    @Override
    public Long apply(Command command) {
        throw new UnsupportedOperationException("a command needs its index");
    }

    @Override
    public Long apply(Command command, EntryInfo entry) {
        return transaction(tx -> {
            if (command instanceof Create create) {
                link(
                        tx,
                        create.path,
                        new Inode(FIRST_NEW_ID + entry.index(), create.directory, create.size, create.quota));
            } else if (command instanceof Rename rename) {
                link(tx, rename.to, unlink(tx, rename.from));
            } else if (command instanceof Delete delete) {
                refuseIf(!children(tx, unlink(tx, delete.path), 1).isEmpty(), "not empty");
            } else if (command instanceof Trim trim) {
                tx.deleteRange(CHANGES, key(0, ""), key(trim.before, ""));
                return entry.index();
            }
            tx.put(CHANGES, key(entry.index(), ""), COMMANDS.encode(command));
            return entry.index();
        });
    }

    private static void link(RocksDbTransaction tx, String path, Inode node) {
        byte[] key = charge(tx, path, node.size);
        refuseIf(tx.get(INODES, key) != null, "exists");
        tx.put(INODES, key, INODE.encode(node));
    }

    private static Inode unlink(RocksDbTransaction tx, String path) {
        Inode node = find(tx, path);
        tx.delete(INODES, charge(tx, path, -node.size));
        return node;
    }

    /** Adds bytes to all directories above a path, and returns the path's key. */
    private static byte[] charge(RocksDbTransaction tx, String path, long bytes) {
        String[] names = path.split("/");
        long parent = 0;
        for (int i = 0; i < names.length - 1; i++) {
            byte[] key = key(parent, names[i]);
            Inode above = read(tx, key);
            refuseIf(!above.directory, "not a directory");
            refuseIf(above.quota > 0 && above.size + bytes > above.quota, "over quota");
            tx.put(INODES, key, INODE.encode(new Inode(above.id, true, above.size + bytes, above.quota)));
            parent = above.id;
        }
        return key(parent, names[names.length - 1]);
    }

    static Inode find(RocksDbReader rows, String path) {
        Inode node = new Inode(0, true, 0, 0);
        for (String name : path.split("/")) {
            node = read(rows, key(node.id, name));
        }
        return node;
    }

    private static Inode read(RocksDbReader rows, byte[] key) {
        byte[] row = rows.get(INODES, key);
        refuseIf(row == null, "not found");
        return INODE.decode(row);
    }

    private static void refuseIf(boolean condition, String reason) {
        if (condition) {
            throw new CommandRefusedException(reason);
        }
    }

    static List<String> children(RocksDbReader rows, Inode parent, int limit) {
        List<String> names = new ArrayList<>();
        rows.scan(
                INODES,
                key(parent.id, ""),
                (key, value) -> numberIn(key) == parent.id && names.add(nameIn(key)) && names.size() < limit);
        return names;
    }

    /** Returns the indexes of the commands in the change feed. */
    static List<Long> changes(RocksDbReader rows) {
        List<Long> indexes = new ArrayList<>();
        rows.scan(CHANGES, key(0, ""), (key, value) -> indexes.add(numberIn(key)));
        return indexes;
    }

    /** Returns the number of entries, the sum of their checksums, and the number of directories with a wrong size. */
    static List<Long> audit(RocksDbReader rows) {
        long[] totals = new long[2];
        Map<Long, Long> balances = new HashMap<>();
        rows.scan(INODES, new byte[0], (key, value) -> {
            Inode node = INODE.decode(value);
            balances.merge(numberIn(key), -node.size, Long::sum);
            if (node.directory) {
                balances.merge(node.id, node.size, Long::sum);
            }
            totals[0]++;
            totals[1] += checksum(nameIn(key), node.directory ? 0 : node.size);
            return true;
        });
        balances.remove(0L);
        return List.of(
                totals[0],
                totals[1],
                balances.values().stream().filter(rest -> rest != 0).count());
    }

    static long checksum(String name, long size) {
        return name.hashCode() * (size + 1);
    }

    private static long numberIn(byte[] key) {
        return ByteBuffer.wrap(key).getLong();
    }

    private static String nameIn(byte[] key) {
        return new String(key, Long.BYTES, key.length - Long.BYTES, UTF_8);
    }

    <T> CompletableFuture<T> view(Function<RocksDbReader, T> query) {
        return readView(ForkJoinPool.commonPool(), query);
    }
}
