package dev.coracle.lab.torture;

import dev.coracle.examples.demo.MemstoreHttpClient;
import dev.coracle.lab.torture.RequestHistoryRecorder.OnceWrite;
import dev.coracle.testkit.history.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Concurrent clients that write and read through all members. Each client sends one request at a time and never retries
 * a write.
 *
 * <p>The clients share a few keys, and switch to new keys every few seconds, so that each key's history stays small
 * enough for the linearizability check. Every fifth write instead goes to a new key that is never written again, so
 * that a lost write is easy to detect.
 */
final class ReadWriteWorkload {
    private static final int COUNT = 6;
    private static final int SHARED_KEYS = 5;
    private static final Duration EPOCH = Duration.ofSeconds(10);
    private static final long FIRST_ONCE_KEY = 1_000_000_000;
    private static final int RECENT = 200;
    private static final int MEAN_PAUSE_MILLIS = 8;
    private static final int AFTER_REFUSAL_MILLIS = 40;
    /**
     * The request timeout of most clients. It is about as long as a typical election. A few clients wait longer, so
     * that they receive the member's own error when a request times out there.
     */
    private static final Duration PATIENCE = Duration.ofMillis(1_500);

    private static final int PATIENT_CLIENTS = 2;

    private final List<ClusterMemberProcess> members;
    private final RequestHistoryRecorder recorder;
    private final MemstoreHttpClient impatient = new MemstoreHttpClient(PATIENCE);
    private final MemstoreHttpClient patient = new MemstoreHttpClient(MemstoreHttpClient.PATIENT);
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicInteger values = new AtomicInteger();
    private final AtomicLong nextOnceKey = new AtomicLong(FIRST_ONCE_KEY);
    private final long beginNanos = System.nanoTime();
    private volatile boolean isOver;
    private volatile @Nullable Throwable failure;

    /** How a client's writes and linearizable reads reach the cluster. */
    @FunctionalInterface
    interface Route {
        /**
         * Writes {@code value} to a key, or reads the key if {@code value} is null. The request normally goes to
         * {@code member}, but an implementation may choose another member.
         */
        MemstoreHttpClient.Answer send(ClusterMemberProcess member, long key, @Nullable String value)
                throws InterruptedException;
    }

    ReadWriteWorkload(List<ClusterMemberProcess> members, RequestHistoryRecorder recorder) {
        this.members = members;
        this.recorder = recorder;
    }

    private static Route through(MemstoreHttpClient web) {
        return (member, key, value) -> value == null
                ? web.get(member.process(), "/store/" + key)
                : web.put(member.process(), "/store/" + key + "/" + value);
    }

    /**
     * Starts the client threads.
     *
     * @param outside takes a request timeout, and returns a way to reach the cluster without the members' web API. Two
     *     out of three clients use it. If null, all clients use the web API
     */
    void start(long seed, @Nullable Function<Duration, Route> outside) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 1; i <= COUNT; i++) {
            boolean isPatient = i <= PATIENT_CLIENTS;
            MemstoreHttpClient web = isPatient ? patient : impatient;
            Route route = outside == null || i % 3 == 2
                    ? through(web)
                    : outside.apply(isPatient ? MemstoreHttpClient.PATIENT : PATIENCE);
            Client client = new Client("client " + i, web, route, random.split());
            Thread thread = new Thread(client::run, "torture-client-" + i);
            thread.setDaemon(true);
            threads.add(thread);
            thread.start();
        }
    }

    /** Stops the clients, and waits until each has received its last response or timed out. */
    void stop() throws InterruptedException {
        isOver = true;
        for (Thread thread : threads) {
            thread.join(2 * MemstoreHttpClient.PATIENT.toMillis());
        }
        if (failure != null) {
            throw new IllegalStateException("a client failed", failure);
        }
    }

    /** Returns the keys that all clients currently share. */
    List<Long> sharedKeys() {
        long first = (System.nanoTime() - beginNanos) / EPOCH.toNanos() * SHARED_KEYS;
        return LongStream.range(first, first + SHARED_KEYS).boxed().toList();
    }

    /** Writes a fresh key through a member. The key is never written again. */
    Outcome writeOnce(String client, ClusterMemberProcess member) throws InterruptedException {
        return writeOnce(client, through(patient), member);
    }

    private Outcome writeOnce(String client, Route route, ClusterMemberProcess member) throws InterruptedException {
        long key = nextOnceKey.getAndIncrement();
        String value = "v" + values.incrementAndGet();
        Outcome outcome = write(client, route, member, key, value);
        recorder.addOnceWrite(new OnceWrite(key, value, outcome));
        return outcome;
    }

    /** Writes a value, and records the outcome in the history. */
    private Outcome write(String client, Route route, ClusterMemberProcess member, long key, String value)
            throws InterruptedException {
        int operation = recorder.write(client, key, value);
        return recorder.written(operation, route.send(member, key, value));
    }

    /** Reads a key linearizably, and records the outcome in the history. */
    MemstoreHttpClient.Answer read(String client, ClusterMemberProcess member, long key) throws InterruptedException {
        return read(client, through(patient), member, key);
    }

    private MemstoreHttpClient.Answer read(String client, Route route, ClusterMemberProcess member, long key)
            throws InterruptedException {
        int operation = recorder.read(client, key);
        MemstoreHttpClient.Answer answer = route.send(member, key, null);
        recorder.wasRead(operation, answer);
        return answer;
    }

    private Outcome readStale(String client, MemstoreHttpClient web, ClusterMemberProcess member, long key)
            throws InterruptedException {
        int life = member.lives();
        long calledNanos = recorder.nowNanos();
        MemstoreHttpClient.Answer answer = web.get(member.process(), "/store/" + key + "?consistency=stale");
        if (member.lives() != life) {
            answer = new MemstoreHttpClient.Answer(
                    MemstoreHttpClient.Answer.LOST, "either of two lives may have answered");
        }
        return recorder.wasReadStale(client, member.name() + ", life " + life, key, calledNanos, answer);
    }

    private final class Client {
        private final String name;
        private final MemstoreHttpClient web;
        private final Route route;
        private final SplittableRandom random;

        Client(String name, MemstoreHttpClient web, Route route, SplittableRandom random) {
            this.name = name;
            this.web = web;
            this.route = route;
            this.random = random;
        }

        void run() {
            try {
                while (!isOver) {
                    Outcome outcome = act(members.get(random.nextInt(members.size())));
                    // Back off after a refusal. Otherwise requests that are refused immediately would dominate the
                    // history.
                    Thread.sleep((outcome == Outcome.FAILED ? AFTER_REFUSAL_MILLIS : 0)
                            + random.nextInt(2 * MEAN_PAUSE_MILLIS));
                }
            } catch (InterruptedException e) {
                // Let the thread end. It is interrupted only when the JVM shuts down.
            } catch (RuntimeException | Error e) {
                failure = e;
            }
        }

        private Outcome act(ClusterMemberProcess member) throws InterruptedException {
            long shared = sharedKeys().get(random.nextInt(SHARED_KEYS));
            int kind = random.nextInt(10);
            if (kind < 4) {
                return write(name, route, member, shared, "v" + values.incrementAndGet());
            } else if (kind < 7) {
                return RequestHistoryRecorder.outcome(read(name, route, member, shared));
            } else if (kind == 7) {
                return readStale(name, web, member, shared);
            } else if (kind == 8) {
                return writeOnce(name, route, member);
            }
            OnceWrite recent = recorder.onceWrite(random.nextInt(RECENT));
            return RequestHistoryRecorder.outcome(read(name, route, member, recent == null ? shared : recent.key()));
        }
    }
}
