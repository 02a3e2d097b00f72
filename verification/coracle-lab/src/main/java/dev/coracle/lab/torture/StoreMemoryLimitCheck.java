package dev.coracle.lab.torture;

import dev.coracle.RaftException;
import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.store.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/**
 * Tests that a store refuses writes before its members run out of memory. The members have less heap than the store's
 * default limits would allow them to use. The test fills the store, makes one member receive the full state as a
 * snapshot, and then empties the store. The run fails if a member runs out of memory.
 */
final class StoreMemoryLimitCheck {
    private static final String PREFIX = "fill/";
    private static final List<Integer> VALUE_BYTES = List.of(0, 100, 10_000, 600_000);
    private static final int MAX_PUTS = 100;
    private static final int WRITES_AT_ONCE = 8;
    private static final Duration TTL = Duration.ofHours(1);
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final StoreProcessManager processes;
    private final Store store;
    private final SplittableRandom random;
    private final int valueBytes;
    private final boolean expires;
    private long keys;

    /** Creates the test. The seed determines the sizes of the data that is written. */
    StoreMemoryLimitCheck(StoreProcessManager processes, Store store, long seed) {
        this.processes = processes;
        this.store = store;
        random = new SplittableRandom(seed);
        valueBytes = VALUE_BYTES.get(random.nextInt(VALUE_BYTES.size()));
        expires = random.nextBoolean();
    }

    Check run() throws IOException, ShellException, InterruptedException {
        List<String> violations = new ArrayList<>();
        long lease = MapAndCounterWorkload.patiently(
                        () -> store.keys().grant(TTL).join())
                .id();
        if (!processes.await(PATIENCE, () -> !grows())) {
            violations.add("growth was never refused");
        }
        long keysWhenFull = MapAndCounterWorkload.patiently(store::status).keys();

        ChildProcess member = processes.members.get(random.nextInt(processes.members.size()));
        member.kill();
        for (int i = 0; i < 2 * StoreMemberProgram.SNAPSHOT_ENTRIES; i++) {
            MapAndCounterWorkload.patiently(() -> store.keys().renew(lease).join());
        }
        processes.restart(member);
        processes.awaitMembers();

        MapAndCounterWorkload.patiently(
                () -> store.keys().delete(Op.delete(Span.prefix(PREFIX))).join());
        if (!processes.await(PATIENCE, this::acceptsPut)) {
            violations.add("growth is still refused after the deletion");
        }
        String shape = "keys with " + valueBytes + " bytes" + (expires ? " and a TTL" : "");
        return Check.of("a full heap refuses growth, and only that", keysWhenFull, shape, violations);
    }

    /** Sends several concurrent writes. Returns false if the store refused one because it is full. */
    private boolean grows() {
        List<CompletableFuture<?>> writes = Stream.<CompletableFuture<?>>generate(this::write)
                .limit(WRITES_AT_ONCE)
                .toList();
        return writes.stream().filter(StoreMemoryLimitCheck::isRefusedAsFull).count() == 0;
    }

    private boolean acceptsPut() {
        CompletableFuture<?> write = write();
        return !isRefusedAsFull(write) && !write.isCompletedExceptionally();
    }

    private CompletableFuture<?> write() {
        Op[] puts = new Op[valueBytes * MAX_PUTS > 1 << 20 ? 1 : MAX_PUTS];
        for (int i = 0; i < puts.length; i++) {
            Op.Put put = Op.put(PREFIX + keys++, "x".repeat(valueBytes));
            puts[i] = expires ? put.withTtl(TTL) : put;
        }
        return store.keys().txn(Op.all(puts));
    }

    /**
     * Waits for a write, and returns whether the store refused it as full. Returns false after a cluster failure, and
     * rethrows any other failure.
     */
    private static boolean isRefusedAsFull(CompletableFuture<?> write) {
        try {
            write.join();
            return false;
        } catch (CompletionException e) {
            if (e.getCause() instanceof StoreException refusal && refusal.kind() == StoreException.Kind.FULL) {
                return true;
            } else if (e.getCause() instanceof RaftException) {
                return false;
            }
            throw e;
        }
    }
}
