package dev.coracle.examples;

import com.google.protobuf.ByteString;
import dev.coracle.Codec;
import dev.coracle.MemberReport;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftException;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StoppedMember;
import dev.coracle.examples.ReleasedMemberTest.Sum;
import dev.coracle.node.StorageException;
import dev.coracle.rocksdb.RocksDbStateMachine;
import dev.coracle.store.Compare;
import dev.coracle.store.Hold;
import dev.coracle.store.Keys;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.store.StoreLimits;
import dev.coracle.store.StoreMap;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.wire.Wire;
import dev.coracle.testsupport.Await;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * The members, clients and tools of one version for {@link LevelsTest}. The same class runs on the jars of release 86047c16, so
 * it uses only what that has. Members on the heap and on disk add numbers up, and each number is the level that it needs.
 */
public final class LevelParticipant implements Side, AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Has the snapshots of {@link Sum}, so that a member can move from the heap. */
    private static final class SumOnDisk extends RocksDbStateMachine<Long, Long> {
        private static final byte[] KEY = {1};

        @Override
        public Long apply(Long number) {
            long sum = value() + number;
            put(KEY, Codec.int64().encode(sum));
            return sum;
        }

        private long value() {
            byte[] stored = get(KEY);
            return stored == null ? 0 : Codec.int64().decode(stored);
        }

        @Override
        public PinnedState snapshot() {
            long pinned = value();
            return out -> new DataOutputStream(out).writeLong(pinned);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            put(KEY, Codec.int64().encode(new DataInputStream(in).readLong()));
        }
    }

    /** Replays a store's log. Collects the types of the commands, and the bytes of those that this version would not write. */
    private static final class Audit implements StateMachine<byte[], byte[]> {
        final Set<String> found = new TreeSet<>();

        @Override
        public byte[] apply(byte[] bytes) {
            Request command = Wire.REQUESTS.decode(bytes);
            found.add(
                    Arrays.equals(Wire.REQUESTS.encode(command), bytes)
                            ? command.getClass().getSimpleName()
                            : HexFormat.of().formatHex(bytes));
            return bytes;
        }

        @Override
        public PinnedState snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {
            found.add("a snapshot, which hides commands");
        }
    }

    // By address.
    private final Map<String, Raft<?, ?, ?>> members = new HashMap<>();
    private final Map<String, Store> stores = new HashMap<>();

    public static void main(String[] arguments) {
        new LevelParticipant().serve();
    }

    /** The order is a verb, the address of a member, and further arguments. A refusal is an answer. */
    @Override
    public String perform(String... order) throws Exception {
        try {
            return String.valueOf(perform(order[0], order[1], Arrays.copyOfRange(order, 2, order.length)));
        } catch (CompletionException e) {
            RaftException failure = RaftException.of(e);
            return failure.kind() + " " + failure.certainty() + ": " + failure.getMessage();
        } catch (StartException | StorageException | IOException e) {
            return "failed: " + e.getMessage();
        }
    }

    @SuppressWarnings("unchecked") // Only members that add numbers up are told to add.
    private Object perform(String verb, String address, String[] arguments) throws Exception {
        Raft<?, ?, ?> raft = members.get(address);
        switch (verb) {
            case "start" -> members.put(address, start(address, arguments[0], Path.of(arguments[1]), arguments[2]));
            case "stop" -> {
                Optional.ofNullable(stores.remove(address)).ifPresent(Store::close);
                members.remove(address).close();
            }
            case "lead" -> raft.transferLeadership(raft.id()).join();
            case "snapshot" -> raft.snapshot().join();
            case "add" -> {
                return ((Raft<Long, Long, ?>) raft)
                        .propose(Long.valueOf(arguments[0]))
                        .join();
            }
            case "versions" -> {
                return raft.reports().join().stream()
                        .map(MemberReport::versionText)
                        .map(text -> text.replaceAll(".*(level [^,]*).*", "$1"))
                        .toList();
            }
            case "verify" -> {
                return raft.verify(PATIENCE).join().problems();
            }
            case "backup" -> {
                try (StoppedMember stopped = StoppedMember.open(Path.of(arguments[0]));
                        OutputStream out = Files.newOutputStream(Path.of(arguments[1]))) {
                    stopped.backup(out);
                }
            }
            case "restore" -> {
                try (InputStream in = Files.newInputStream(Path.of(arguments[0]))) {
                    StoppedMember.restore(in, Path.of(arguments[1]));
                }
            }
            case "recover" -> {
                try (StoppedMember stopped = StoppedMember.open(Path.of(arguments[0]))) {
                    stopped.beginNewCluster();
                }
            }
            case "use the store" -> {
                useEverything(stores.get(address));
                try (Store client = storeBuilder().connect(builder -> builder.addresses(address))) {
                    useEverything(client);
                    return client.counter("uses").get();
                }
            }
            case "audit" -> {
                var builder = Raft.builder(new Audit(), Codec.bytes(), Codec.bytes());
                configure(builder, address, Path.of(arguments[0]), "");
                try (var replay = builder.start()) {
                    return replay.read(audit -> audit.found.toString()).join();
                }
            }
            default -> throw new IllegalArgumentException(verb);
        }
        return "";
    }

    private static Store.Builder storeBuilder() {
        return Store.builder().requestTimeout(PATIENCE).leaseTtl(Duration.ofMinutes(5));
    }

    private static void configure(RaftBuilder<?, ?, ?> builder, String address, Path directory, String join) {
        builder.raftAddress(address)
                .dataDirectory(directory)
                .requestTimeout(PATIENCE)
                .tickInterval(Duration.ofMillis(50))
                .segmentBytes(64 << 10);
        if (!join.isEmpty()) {
            builder.join(join);
        }
    }

    private Raft<?, ?, ?> start(String address, String machine, Path directory, String join) throws Exception {
        if (machine.equals("store")) {
            Store store = storeBuilder().start(builder -> configure(builder, address, directory, join));
            stores.put(address, store);
            return store.member().orElseThrow();
        }
        StateMachine<Long, Long> sum = machine.equals("disk") ? new SumOnDisk() : new Sum();
        var builder = Raft.builder(sum, Codec.int64(), Codec.int64()).commandLevel(Long::intValue);
        configure(builder, address, directory, join);
        return builder.start();
    }

    /** Sends every command, question, field and constant of the store's API. */
    private static void useEverything(Store store) throws Exception {
        store.counter("uses").add(1);
        store.setLimits(new StoreLimits(1 << 20, store.status().limits().historyBytes()));
        useKeys(store.keys(), store.status().revision());

        StoreMap<String> map = store.map("map", Codec.utf8());
        map.putIfAbsent("a", "1", Duration.ofHours(1));
        map.replace("a", "1", "2");
        map.compute("a", value -> value.map(text -> text + "3"));
        map.toMap();
        map.size();
        map.remove("a");

        ExecutorService rival = Executors.newSingleThreadExecutor();
        try {
            Future<Hold> next;
            try (Hold hold = store.lock("lock").acquire()) {
                next = rival.submit(() -> store.election("lock").campaign("next"));
                Op.Get queue = Op.get(Span.prefix("lock/"));
                Await.until(
                        "the rival waits", () -> store.keys().get(queue).join().count() == 2);
                store.keys()
                        .txn(Op.when(hold.guard()).then(Op.put("guarded", "")))
                        .join();
            }
            next.get().close();
        } finally {
            rival.shutdown();
        }
    }

    private static void useKeys(Keys keys, long revision) {
        Span key = Span.of("key");
        long lease = keys.grant(Duration.ofHours(1)).join().id();
        keys.put(Op.put("key", "1").withLease(lease).withPrevious()).join();
        keys.put(new Op.Put(key.key(), ByteString.EMPTY, 0, 0, true, true, false))
                .join();
        for (Compare.Target target : Compare.Target.values()) {
            Compare[] conditions = Arrays.stream(Compare.Relation.values())
                    .map(relation -> new Compare(Span.prefix("k"), target, relation, 1, key.key()))
                    .toArray(Compare[]::new);
            keys.txn(Op.when(conditions).otherwise(Op.all(Op.put("other", "")))).join();
        }
        Op.Get.Bounds bounds = new Op.Get.Bounds(1, Long.MAX_VALUE);
        for (Op.Get.Sort sort : Op.Get.Sort.values()) {
            for (Op.Get.Content content : Op.Get.Content.values()) {
                Op.Get get = new Op.Get(Span.all(), revision, 2, sort, true, content, bounds, bounds);
                keys.get(get).join();
                keys.txn(Op.all(get, new Op.Delete(Span.prefix("other"), true))).join();
            }
        }
        keys.renew(lease).join();
        keys.lease(lease).join();
        keys.compact(revision).join();

        CompletableFuture<Boolean> expired = new CompletableFuture<>();
        long written = keys.put(Op.put("brief", "").withTtl(Duration.ofMillis(1)))
                .join()
                .revision();
        Watch watch = keys.watch(Span.of("brief"), written + 1, events -> expired.complete(true));
        try (watch) {
            expired.join();
        }
        keys.revoke(lease).join();
    }

    @Override
    public void close() {
        stores.values().forEach(Store::close);
        members.values().forEach(Raft::close);
    }
}
