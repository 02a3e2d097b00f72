package dev.coracle.cli.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.GroupStatus;
import dev.coracle.GroupType;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StopReason;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Publisher;
import dev.coracle.store.Store;
import dev.coracle.store.StoreLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The ways to run Coracle. Each is a column of {@link OperatorScenariosTest}. */
enum Shape {
    HEAP {
        @Override
        Pod start(Options options) throws Exception {
            return startMember(new Highest(options.endOfHang), options);
        }
    },
    DISK {
        @Override
        Pod start(Options options) throws Exception {
            return startMember(new Highest.OnDisk(options.endOfHang), options);
        }
    },
    STORE {
        @Override
        Pod start(Options options) throws Exception {
            Store store = Store.builder().requestTimeout(TIMEOUT).start(member -> configure(member, options));
            Raft<?, ?, ?> member = store.member().orElseThrow();
            return new Pod(member.id(), member::statusAsync, List.of(new StorePart(store)), store::close);
        }
    },
    HOSTS {
        @Override
        Pod start(Options options) throws Exception {
            return startHost(options, false);
        }
    },
    /** Each group has three replicas, so every pod shares its groups with only some others. */
    FIVE_HOSTS {
        @Override
        int pods() {
            return 5;
        }

        @Override
        Pod start(Options options) throws Exception {
            return startHost(options, true);
        }
    };

    /** How many pods hold each state, on every shape. */
    static final int COPIES = 3;

    private static final Duration TICK = Duration.ofMillis(30);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final int SEGMENT_BYTES = 4 << 20;
    private static final int BYTES_PER_SECOND = 1 << 20;

    /**
     * The settings of one start.
     *
     * @param first the first members; empty for a start with founders. A list spares the wait in which founders agree
     */
    record Options(
            String address,
            Path volume,
            List<String> addresses,
            List<Member> first,
            List<String> skipped,
            CompletableFuture<?> endOfHang,
            Publisher<Long> publisher) {
        /** The first three pods, however many there are. */
        String[] founders() {
            return addresses.subList(0, 3).toArray(String[]::new);
        }
    }

    int pods() {
        return COPIES;
    }

    abstract Pod start(Options options) throws Exception;

    private static Pod startHost(Options options, boolean placed) throws Exception {
        GroupType<Long, Long, Highest> everywhere = GroupType.of(
                        "highest", group -> new Highest(options.endOfHang), Codec.int64(), Codec.int64())
                .catchUpEntries(1);
        GroupType<Long, Long, Highest> type = placed ? everywhere.replicas(COPIES) : everywhere;
        RaftHostBuilder builder = RaftHost.builder()
                .raftAddress(options.address)
                .dataDirectory(options.volume)
                .segmentBytes(SEGMENT_BYTES)
                .tickInterval(TICK)
                .requestTimeout(TIMEOUT)
                .snapshotBytesPerSecond(BYTES_PER_SECOND)
                .shards("numbers", type, 2)
                .publisher(Highest.NUMBERS, options.publisher)
                .group(Store.GROUP, (placed ? Store.TYPE.replicas(COPIES) : Store.TYPE).catchUpEntries(1));
        options.skipped.forEach(builder::skipEntry);
        RaftHost host = (options.first.isEmpty()
                        ? builder.founders(options.founders())
                        : builder.members(options.first))
                .start();
        Store store = Store.builder().requestTimeout(TIMEOUT).on(host);
        List<Pod.Part> parts = new ArrayList<>();
        for (String shard : List.of("numbers/0", "numbers/1")) {
            MachinePart local = new MachinePart(
                    () -> host.replica(shard, type), () -> host.status(shard).flatMap(GroupStatus::problem));
            parts.add(placed ? new PlacedPart(host.client(shard, type), local) : local);
        }
        parts.add(new StorePart(store));
        return new Pod(host.id(), host::memberStatus, parts, () -> {
            store.close();
            host.close();
        });
    }

    private static Pod startMember(Highest machine, Options options) throws Exception {
        RaftBuilder<Long, Long, Highest> builder = Raft.builder(machine, Codec.int64(), Codec.int64());
        configure(builder.publisher(Highest.NUMBERS, options.publisher), options);
        Raft<Long, Long, Highest> raft = builder.start();
        return new Pod(
                raft.id(),
                raft::statusAsync,
                List.of(new MachinePart(
                        () -> Optional.of(raft),
                        () -> Optional.ofNullable(raft.stopped().getNow(null)).map(StopReason::text))),
                raft::close);
    }

    private static void configure(RaftBuilder<?, ?, ?> member, Options options) {
        member.raftAddress(options.address)
                .dataDirectory(options.volume)
                .segmentBytes(SEGMENT_BYTES)
                .tickInterval(TICK)
                .requestTimeout(TIMEOUT)
                .snapshotBytesPerSecond(BYTES_PER_SECOND)
                .catchUpEntries(1);
        options.skipped.forEach(member::skipEntry);
        if (options.first.isEmpty()) {
            member.founders(options.founders());
        } else {
            member.members(options.first);
        }
    }

    private record MachinePart(
            Supplier<Optional<Raft<Long, Long, Highest>>> replica, Supplier<Optional<String>> problem)
            implements Pod.Part {
        @Override
        public void write(long number) {
            replica.get().orElseThrow().propose(number).join();
        }

        @Override
        public long read() {
            return replica.get().orElseThrow().read(Highest::highest).join();
        }

        @Override
        public boolean hasCopy() {
            return replica.get().isPresent();
        }

        @Override
        public long readStale() {
            return replica.get()
                    .orElseThrow()
                    .read(Consistency.STALE, Highest::highest)
                    .join();
        }

        @Override
        public void assertTimersAlone(long count) {
            EffectsStatus effects =
                    replica.get().orElseThrow().effects().status().join();
            assertThat(effects.timers()).isEqualTo(count);
            assertThat(effects.backlogs()).isEmpty();
        }

        @Override
        public Optional<String> whyStopped() {
            return problem.get();
        }
    }

    /** A group that may run elsewhere, so that requests go through the host's client. */
    private record PlacedPart(RaftClient<Long, Long> client, MachinePart local) implements Pod.Part {
        @Override
        public void write(long number) {
            client.propose(number).join();
        }

        @Override
        public long read() {
            return client.query(0L).join();
        }

        @Override
        public boolean hasCopy() {
            return local.hasCopy();
        }

        @Override
        public long readStale() {
            return local.readStale();
        }

        @Override
        public void assertTimersAlone(long count) {
            local.assertTimersAlone(count);
        }

        @Override
        public Optional<String> whyStopped() {
            return local.whyStopped();
        }
    }

    private record StorePart(Store store) implements Pod.Part {
        @Override
        public void write(long number) {
            store.map("numbers", Codec.int64()).put("highest", number);
        }

        @Override
        public long read() {
            return store.map("numbers", Codec.int64()).get("highest").orElseThrow();
        }

        @Override
        public boolean hasCopy() {
            return store.member().isPresent();
        }

        /** The store has no stale reads, and this one needs a pod that has caught up too. */
        @Override
        public long readStale() {
            return read();
        }

        @Override
        public void fill() {
            store.map("ballast", Codec.bytes()).put("all", Highest.BALLAST);
        }

        @Override
        public void overfill() {
            store.setLimits(new StoreLimits(Highest.BALLAST.length, Highest.BALLAST.length));
        }
    }
}
