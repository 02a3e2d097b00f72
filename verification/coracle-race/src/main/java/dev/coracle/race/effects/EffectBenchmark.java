package dev.coracle.race.effects;

import dev.coracle.ClientSession;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.StartException;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.node.StorageException;
import dev.coracle.race.CommonBenchmarkOptions;
import dev.coracle.race.FreePortFinder;
import dev.coracle.race.MedianAndRange;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The benchmark for events, messages and timers. It runs members or hosts with on-disk logs in this process, and
 * alternates between two workloads to compare them.
 */
final class EffectBenchmark implements AutoCloseable {
    private static final int IN_FLIGHT = 1024;
    private static final int SHARDS = 16;
    private static final int TIMERS_PER_FILL = 1_000;
    private static final byte[] PLAIN = OutboxBenchmarkStateMachine.command(OutboxBenchmarkStateMachine.PLAIN, 0);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Sends one request of a workload. {@code number} is different for each request. */
    private interface Request {
        CompletableFuture<?> send(long number);
    }

    /**
     * One of the two workloads that a benchmark compares.
     *
     * @param awaitsArrival whether a request counts as complete only after the message or timer that it produced has
     *     been applied
     */
    private record Load(Request request, boolean awaitsArrival) {}

    /** The measured throughput of two workloads, and the ratio of {@code other} to {@code base}. */
    record Comparison(MedianAndRange base, MedianAndRange other, MedianAndRange ratio) {}

    private final Path directory;
    private final CommonBenchmarkOptions options;
    private final List<Runnable> closers = new ArrayList<>();
    private final Semaphore room = new Semaphore(IN_FLIGHT);
    private final Map<String, AtomicLong> arrivals = new ConcurrentHashMap<>();
    private volatile LongConsumer onArrival = argument -> room.release();
    private volatile @Nullable Throwable failure;
    private long numbers;

    EffectBenchmark(Path directory, CommonBenchmarkOptions options) {
        this.directory = directory;
        this.options = options;
    }

    Comparison events() throws IOException, InterruptedException, StartException, StorageException {
        RaftClient<byte[], Long> client = startMembers("events", 3);
        byte[] emit = OutboxBenchmarkStateMachine.command(OutboxBenchmarkStateMachine.EMIT, 0);
        return compare(
                new Load(number -> client.propose(PLAIN), false), new Load(number -> client.propose(emit), false));
    }

    Comparison keys() throws IOException, InterruptedException, StartException, StorageException {
        RaftClient<byte[], Long> client = startMembers("keys", 3);
        List<ClientSession<byte[], Long>> sessions = Stream.generate(
                        () -> client.openSession().join())
                .limit(IN_FLIGHT / 16)
                .toList();
        return compare(
                new Load(
                        number -> sessions.get((int) (number % sessions.size())).propose(PLAIN), false),
                new Load(
                        number -> client.propose(
                                PLAIN, Once.key(new UUID(number * 0x9e3779b97f4a7c15L, number).toString())),
                        false));
    }

    Comparison transfers() throws IOException, InterruptedException, StartException, StorageException {
        GroupType<byte[], Long, OutboxBenchmarkStateMachine> type = OutboxBenchmarkStateMachine.type(this::newActor);
        List<Member> members = members(3);
        for (Member member : members) {
            closers.add(RaftHost.builder()
                    .raftAddress(member.address())
                    .dataDirectory(directory.resolve("host-" + member.id()))
                    .members(members)
                    .shards(OutboxBenchmarkStateMachine.SHARDS, type, SHARDS)
                    .start()::close);
        }
        HostClient client = HostClient.builder()
                .addresses(members.get(0).address())
                .requestTimeout(TIMEOUT)
                .open();
        closers.add(client::close);
        List<RaftClient<byte[], Long>> shards =
                client.shards(OutboxBenchmarkStateMachine.SHARDS, type).all();
        return compare(
                new Load(number -> shards.get((int) (number % SHARDS)).propose(PLAIN), false),
                new Load(
                        number -> shards.get((int) (number % SHARDS))
                                .propose(OutboxBenchmarkStateMachine.command(
                                        OutboxBenchmarkStateMachine.SEND,
                                        ThreadLocalRandom.current().nextLong())),
                        true));
    }

    /**
     * Measures how fast timers are scheduled and fired, once with {@code few} other timers pending and once with
     * {@code many}. Uses one-member clusters to save heap.
     */
    Comparison pending(int few, int many) throws IOException, InterruptedException, StartException, StorageException {
        byte[] schedule = OutboxBenchmarkStateMachine.command(OutboxBenchmarkStateMachine.SCHEDULE, 0);
        RaftClient<byte[], Long> small = fill(startMembers("few", 1), few);
        RaftClient<byte[], Long> large = fill(startMembers("many", 1), many);
        return compare(
                new Load(number -> small.propose(schedule), true), new Load(number -> large.propose(schedule), true));
    }

    /** Returns the 99th percentile of how late timers fire on an idle cluster, in milliseconds. */
    long lateness(int pending) throws IOException, InterruptedException, StartException, StorageException {
        RaftClient<byte[], Long> client = fill(startMembers("lateness", 3), pending);
        int count = 1_000;
        BlockingQueue<Long> late = new LinkedBlockingQueue<>();
        onArrival = dueMillis -> late.add(System.currentTimeMillis() - dueMillis);
        List<Long> millis = new ArrayList<>();
        // Measure twice and keep only the second result, because the first run warms up the JVM.
        for (int round = 0; round < 2; round++) {
            millis.clear();
            CompletableFuture.allOf(IntStream.range(0, count)
                            .mapToObj(i -> client.propose(OutboxBenchmarkStateMachine.command(
                                    OutboxBenchmarkStateMachine.SCHEDULE, 2_000 + 5L * i)))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
            while (millis.size() < count) {
                millis.add(Objects.requireNonNull(
                        late.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS), "a timer has not fired"));
            }
        }
        Collections.sort(millis);
        return millis.get(count * 99 / 100);
    }

    private static RaftClient<byte[], Long> fill(RaftClient<byte[], Long> client, int timers) {
        for (int left = timers; left > 0; left -= TIMERS_PER_FILL) {
            client.propose(OutboxBenchmarkStateMachine.command(OutboxBenchmarkStateMachine.FILL, TIMERS_PER_FILL))
                    .join();
        }
        return client;
    }

    private OutboxBenchmarkStateMachine newActor(String group) {
        return new OutboxBenchmarkStateMachine(
                arrivals.computeIfAbsent(group, absent -> new AtomicLong()), argument -> onArrival.accept(argument));
    }

    private RaftClient<byte[], Long> startMembers(String name, int count)
            throws IOException, StartException, StorageException {
        List<Member> members = members(count);
        for (Member member : members) {
            closers.add(Raft.builder(newActor(name), Codec.bytes(), Codec.int64())
                    .raftAddress(member.address())
                    .dataDirectory(directory.resolve(name + "-" + member.id()))
                    .members(members)
                    .keepKeys(Duration.ofSeconds(10))
                    .maxEffectBytes(1 << 30)
                    .publisher(OutboxBenchmarkStateMachine.TOPIC, Publisher.blocking(events -> {}))
                    .start()::close);
        }
        RaftClient<byte[], Long> client = RaftClient.builder(Codec.bytes(), Codec.int64())
                .addresses(members.get(0).address())
                .requestTimeout(TIMEOUT)
                .open();
        closers.add(client::close);
        return client;
    }

    private static List<Member> members(int count) throws IOException {
        List<Integer> ports = FreePortFinder.find(count);
        return IntStream.range(0, count)
                .mapToObj(i -> Member.voter(i + 1, "127.0.0.1:" + ports.get(i)))
                .toList();
    }

    private Comparison compare(Load base, Load other) throws IOException, InterruptedException {
        for (long left = options.warmUp().toSeconds(); left > 0; left--) {
            var unused = rate(left % 2 == 0 ? base : other, Duration.ofSeconds(1));
        }
        double[] first = new double[options.turns()];
        double[] second = new double[first.length];
        for (int turn = 0; turn < first.length; turn++) {
            first[turn] = rate(base, options.turn());
            second[turn] = rate(other, options.turn());
        }
        return new Comparison(
                MedianAndRange.of(first),
                MedianAndRange.of(second),
                MedianAndRange.of(IntStream.range(0, first.length)
                        .mapToDouble(turn -> second[turn] / first[turn])
                        .toArray()));
    }

    private double rate(Load load, Duration time) throws IOException, InterruptedException {
        long beginNanos = System.nanoTime();
        long firstNumber = numbers;
        while (System.nanoTime() - beginNanos < time.toNanos()) {
            take(1);
            var unused = load.request.send(numbers++).whenComplete((result, thrown) -> {
                if (thrown != null) {
                    failure = thrown;
                }
                room.release(thrown == null && load.awaitsArrival ? 0 : 1);
            });
        }
        take(IN_FLIGHT);
        room.release(IN_FLIGHT);
        return (numbers - firstNumber) * 1e9 / (System.nanoTime() - beginNanos);
    }

    private void take(int permits) throws IOException, InterruptedException {
        if (!room.tryAcquire(permits, TIMEOUT.toSeconds(), TimeUnit.SECONDS) || failure != null) {
            throw new IOException("a request has failed, or has not ended: " + failure);
        }
    }

    @Override
    public void close() {
        closers.forEach(Runnable::run);
    }
}
