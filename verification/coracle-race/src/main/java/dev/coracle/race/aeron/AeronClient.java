package dev.coracle.race.aeron;

import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkTarget;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.driver.MediaDriver;
import io.aeron.logbuffer.Header;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.IdleStrategy;

/**
 * Aeron's client, with its own media driver. A returned future completes only while the caller waits for one, because
 * the waiting thread polls Aeron for responses. That is how Aeron is meant to be used. A separate polling thread would
 * take CPU time from Aeron on a small machine.
 */
public final class AeronClient implements BenchmarkTarget {
    private static final long CONNECT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long REQUEST_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final AeronCluster cluster;
    private final IdleStrategy idle;
    private final ExpandableArrayBuffer message = new ExpandableArrayBuffer();

    /** The pending requests in order of their numbers, which is also the order of their responses. */
    private final Queue<Answer> open = new ArrayDeque<>();

    private long nextNumber;

    /** Connects to the leader. */
    public AeronClient(BenchmarkClusterConfig site) {
        AeronSettings.setTimeouts(site);
        idle = AeronSettings.idleStrategy(site);
        MediaDriver driver = MediaDriver.launch(AeronSettings.driver(site, "client"));
        cluster = AeronCluster.connect(new AeronCluster.Context()
                .aeronDirectoryName(driver.aeronDirectoryName())
                .ingressChannel(AeronSettings.INGRESS_CHANNEL)
                .ingressEndpoints(IntStream.range(0, BenchmarkNode.COUNT)
                        .mapToObj(node -> node + "=" + site.address(node))
                        .collect(Collectors.joining(",")))
                .egressChannel("aeron:udp?endpoint=" + BenchmarkClusterConfig.HOST + ":0")
                .egressListener(this::onAnswer)
                .messageTimeoutNs(CONNECT_NANOS));
    }

    /** Proposes a command, with its first eight bytes replaced by a request number. */
    @Override
    public CompletableFuture<?> propose(byte[] command) {
        Answer answer = new Answer(nextNumber++);
        message.putBytes(0, command);
        message.putLong(0, answer.number);
        int length = Math.max(command.length, Long.BYTES);
        if (cluster.offer(message, 0, length) < 0 && !offerAgain(length)) {
            return CompletableFuture.failedFuture(new IOException("The cluster took no command in time"));
        }
        open.add(answer);
        return answer;
    }

    /**
     * Retries sending the current message until Aeron accepts it, and returns false on a timeout. Aeron rejects
     * messages while the leader is overloaded or dead. The method polls between attempts, which lets the client learn
     * of a new leader.
     */
    private boolean offerAgain(int length) {
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < REQUEST_NANOS) {
            idle.idle(cluster.pollEgress());
            if (cluster.offer(message, 0, length) >= 0) {
                return true;
            }
        }
        return false;
    }

    @SuppressWarnings("unused") // Aeron's listener interface dictates the parameters.
    private void onAnswer(long session, long timestamp, DirectBuffer buffer, int offset, int length, Header header) {
        long number = buffer.getLong(offset);
        while (!open.isEmpty() && open.element().number <= number) {
            Answer answer = open.remove();
            if (answer.number == number) {
                answer.complete(true);
            } else {
                answer.completeExceptionally(new IOException("A later command was answered first"));
            }
        }
    }

    /** A future that polls Aeron for responses while a thread waits for it. */
    private final class Answer extends CompletableFuture<Boolean> {
        private final long number;

        Answer(long number) {
            this.number = number;
        }

        @Override
        public Boolean join() {
            if (!poll(REQUEST_NANOS)) {
                completeExceptionally(new IOException("The cluster did not answer in time"));
            }
            return super.join();
        }

        @Override
        public Boolean get(long timeout, TimeUnit unit)
                throws InterruptedException, ExecutionException, TimeoutException {
            poll(unit.toNanos(timeout));
            return super.get(0, unit);
        }

        /** Polls for at most {@code nanos} nanoseconds, and returns whether the response has arrived. */
        private boolean poll(long nanos) {
            if (isDone()) {
                return true;
            }
            long begin = System.nanoTime();
            do {
                idle.idle(cluster.pollEgress());
            } while (!isDone() && System.nanoTime() - begin < nanos);
            return isDone();
        }
    }
}
