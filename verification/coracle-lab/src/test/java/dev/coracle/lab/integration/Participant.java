package dev.coracle.lab.integration;

import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.StoppedMember;
import dev.coracle.lab.integration.ReleasedMemberTest.Sum;
import dev.coracle.rocksdb.RocksDbStateMachine;
import dev.coracle.store.Store;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * The members, clients and tools of one version in a cluster that adds numbers up. The same class runs on the jars of a
 * release and on those of this build, so it uses only what the release has for the orders that it is given.
 */
public final class Participant implements Side, AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final String COUNTER = "sum";

    /** What the cluster runs. */
    enum Kind {
        HEAP,
        DISK,
        STORE
    }

    /** Has no {@code snapshot}, so its state can only travel as a checkpoint. */
    static final class SumOnDisk extends RocksDbStateMachine<Long, Long> {
        private static final byte[] KEY = {1};

        @Override
        public Long apply(Long number) {
            long sum = value() + number;
            put(KEY, Codec.int64().encode(sum));
            return sum;
        }

        long value() {
            byte[] stored = get(KEY);
            return stored == null ? 0 : Codec.int64().decode(stored);
        }
    }

    /** A member, which reads {@code sum} from its own state. */
    private record Running(Raft<?, ?, ?> raft, LongUnaryOperator add, LongSupplier sum, Runnable stop) {}

    private final Kind kind;

    /** By address. */
    private final Map<String, Running> members = new HashMap<>();

    Participant(Kind kind) {
        this.kind = kind;
    }

    /** The argument is the kind. */
    public static void main(String[] arguments) {
        new Participant(Kind.valueOf(arguments[0])).serve();
    }

    /** The order is a verb, the address of a member, and further arguments. */
    @Override
    public String perform(String... order) throws Exception {
        String address = order[1];
        Running member = members.get(address);
        switch (order[0]) {
            case "origin" -> {
                return String.valueOf(
                        Raft.class.getProtectionDomain().getCodeSource().getLocation());
            }
            case "start" -> members.put(address, start(address, Path.of(order[2]), order[3]));
            case "stop" -> members.remove(address).stop().run();
            case "lead" -> {
                return String.valueOf(member.raft()
                        .transferLeadership(member.raft().id())
                        .handle((done, failure) -> failure == null)
                        .join());
            }
            case "add" -> {
                return String.valueOf(member.add().applyAsLong(1));
            }
            case "add as client" -> {
                return String.valueOf(addAsClient(address));
            }
            case "sum" -> {
                return String.valueOf(member.sum().getAsLong());
            }
            case "snapshot" -> {
                return String.valueOf(member.raft().snapshot().join());
            }
            case "first index" -> {
                return String.valueOf(member.raft().status().firstIndex());
            }
            case "verify" -> {
                try (ClusterClient operator = ClusterClient.open(List.of(address))) {
                    return String.valueOf(operator.verify(PATIENCE).join().problems());
                }
            }
            case "backup" -> {
                try (OutputStream out = Files.newOutputStream(Path.of(order[2]))) {
                    member.raft().backup(out);
                }
            }
            case "backup as operator" -> {
                try (ClusterClient operator = ClusterClient.open(List.of(address));
                        OutputStream out = Files.newOutputStream(Path.of(order[2]))) {
                    operator.backup(out);
                }
            }
            case "restore" -> {
                try (InputStream in = Files.newInputStream(Path.of(order[2]))) {
                    StoppedMember.restore(in, Path.of(order[3]));
                }
            }
            default -> throw new IllegalArgumentException(order[0]);
        }
        return "";
    }

    private Running start(String address, Path directory, String join) throws Exception {
        Consumer<RaftBuilder<?, ?, ?>> settings = builder -> {
            builder.raftAddress(address)
                    .dataDirectory(directory)
                    .requestTimeout(PATIENCE)
                    .tickInterval(Duration.ofMillis(50))
                    .segmentBytes(64 << 10)
                    .catchUpEntries(1);
            if (!join.isEmpty()) {
                builder.join(join);
            }
        };
        return switch (kind) {
            case HEAP -> startOnHeap(settings);
            case DISK -> startOnDisk(settings);
            case STORE -> startStore(settings);
        };
    }

    private static Running startOnHeap(Consumer<RaftBuilder<?, ?, ?>> settings) throws Exception {
        var builder = Raft.builder(new Sum(), Codec.int64(), Codec.int64());
        settings.accept(builder);
        var raft = builder.start();
        return new Running(
                raft,
                number -> raft.propose(number).join(),
                () -> raft.read(Sum::value).join(),
                raft::close);
    }

    private static Running startOnDisk(Consumer<RaftBuilder<?, ?, ?>> settings) throws Exception {
        var builder = Raft.builder(new SumOnDisk(), Codec.int64(), Codec.int64());
        settings.accept(builder);
        var raft = builder.start();
        return new Running(
                raft,
                number -> raft.propose(number).join(),
                () -> raft.read(SumOnDisk::value).join(),
                raft::close);
    }

    private static Running startStore(Consumer<RaftBuilder<?, ?, ?>> settings) throws Exception {
        Store store = Store.builder().requestTimeout(PATIENCE).start(settings);
        return new Running(
                store.member().orElseThrow(), store.counter(COUNTER)::add, store.counter(COUNTER)::get, store::close);
    }

    private long addAsClient(String address) {
        if (kind == Kind.STORE) {
            try (Store store = Store.builder().requestTimeout(PATIENCE).connect(client -> client.addresses(address))) {
                return store.counter(COUNTER).add(1);
            }
        }
        try (RaftClient<Long, Long> client = RaftClient.builder(Codec.int64(), Codec.int64())
                .addresses(address)
                .requestTimeout(PATIENCE)
                .open()) {
            return client.openSession().join().propose(1L).join();
        }
    }

    @Override
    public void close() {
        members.values().forEach(member -> member.stop().run());
    }
}
