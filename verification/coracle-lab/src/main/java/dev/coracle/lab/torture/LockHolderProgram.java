package dev.coracle.lab.torture;

import dev.coracle.store.Hold;
import dev.coracle.store.HoldLostException;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import dev.coracle.store.Watch;
import java.io.BufferedReader;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The main program of a lock-holder process in the torture test. The process competes for a lock and an election,
 * writes to the resources that they protect while it holds them, and watches all keys. {@link LockReportCollector} reads its
 * reports.
 *
 * <p>If the process reads the name of the lock or the election from its input, it stops after checking that it still
 * owns that lock or leadership, just before it writes. That is where a pause is most dangerous. The command {@link #GO}
 * lets it continue.
 */
final class LockHolderProgram {
    static final String LOCK = "lock";
    static final String ELECTION = "election";
    static final String GO = "go";
    static final Duration LEASE = Duration.ofSeconds(2);

    private static final int WRITES_PER_HOLD = 2;
    private static final int WORK_MILLIS = 20;

    private final Store store;
    private final Consumer<String> out;
    private final Set<String> stalls = ConcurrentHashMap.newKeySet();

    private LockHolderProgram(Store store, Consumer<String> out) {
        this.store = store;
        this.out = out;
    }

    /** Runs until the command input ends. Throws if the lock thread, the election thread or the watch fails. */
    static void run(List<String> addresses, BufferedReader orders, Consumer<String> out) {
        try (Store store = Store.builder().leaseTtl(LEASE).connect(client -> client.addresses(addresses))) {
            LockHolderProgram holder = new LockHolderProgram(store, out);
            CompletableFuture.anyOf(
                            RepeatingTaskThread.start(LOCK, holder::lock).ended(),
                            RepeatingTaskThread.start(ELECTION, holder::lead).ended(),
                            holder.watch().ended(),
                            CompletableFuture.runAsync(() -> orders.lines().forEach(holder::obey)))
                    .join();
        }
    }

    private void obey(String order) {
        if (order.equals(GO)) {
            stalls.clear();
        } else {
            stalls.add(order);
        }
    }

    private void lock() throws InterruptedException {
        try (Hold hold = store.lock(LOCK).acquire()) {
            use(LOCK, hold);
        } catch (HoldLostException e) {
            // The lock was lost. The store has logged the loss, and the resource that the lock protects will refuse
            // this process's writes once a newer holder has written.
        }
    }

    private void lead() throws InterruptedException {
        store.election(ELECTION).runWhileLeader(hold -> use(ELECTION, hold));
    }

    private void use(String name, Hold hold) {
        long beginNanos = System.nanoTime();
        for (int i = 0; i < WRITES_PER_HOLD && isValid(name, hold, beginNanos); i++) {
            if (stalls.contains(name)) {
                stall(name, hold, beginNanos);
            }
            work();
            report(LockReportCollector.Report.WRITE, name, hold.token(), beginNanos);
        }
        isValid(name, hold, beginNanos);
    }

    private void stall(String name, Hold hold, long beginNanos) {
        report(LockReportCollector.Report.STALLED, name, hold.token());
        while (stalls.contains(name)) {
            work();
            isValid(name, hold, beginNanos);
        }
    }

    /**
     * Returns whether {@code hold}, a lock or leadership, is still valid. If so, reports to the test that it has been
     * valid ever since {@code beginNanos}. One check proves that, because a lost {@code Hold} never becomes valid
     * again.
     */
    private boolean isValid(String name, Hold hold, long beginNanos) {
        long beforeNanos = System.nanoTime();
        boolean valid = hold.isValid();
        if (valid) {
            report(LockReportCollector.Report.VALID, name, hold.token(), beginNanos, beforeNanos);
        }
        return valid;
    }

    private static void work() {
        try {
            Thread.sleep(WORK_MILLIS);
        } catch (InterruptedException e) {
            // This thread was interrupted because the leadership was lost. Write anyway, to simulate a write that was
            // already in flight.
        }
    }

    private Watch watch() {
        long from = MapAndCounterWorkload.revision(store) + 1;
        report(LockReportCollector.Report.WATCHING, from);
        return store.keys()
                .watch(
                        Span.all(),
                        from,
                        events -> report(
                                LockReportCollector.Report.EVENTS, events.get(0).revision(), events.hashCode()));
    }

    private void report(Object... words) {
        out.accept(Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
    }
}
