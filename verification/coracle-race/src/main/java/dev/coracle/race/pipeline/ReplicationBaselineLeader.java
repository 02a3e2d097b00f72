package dev.coracle.race.pipeline;

import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkNodeConfig;
import dev.coracle.race.BenchmarkTarget;
import dev.coracle.race.DaemonThreadStarter;
import dev.coracle.race.LoopbackConnector;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * The fixed leader of the no-consensus baseline. It sends all queued commands to the followers as one batch, syncs the
 * batch concurrently, and responds when two of the three nodes have it on disk.
 */
final class ReplicationBaselineLeader {
    private record Command(byte[] bytes, CompletableFuture<@Nullable Void> answer) {}

    private final BlockingQueue<Command> queue = new LinkedBlockingQueue<>();
    private final List<Socket> followers = new ArrayList<>();
    private final CircularLogFile log;

    /**
     * The batches that a majority has not synced yet, oldest first. Guarded by {@code this}, as are the next two
     * fields.
     */
    private final Queue<List<Command>> open = new ArrayDeque<>();

    /** The number of batches that each node has synced to disk. Index 0 is the leader. */
    private final long[] synced = new long[BenchmarkNode.COUNT];

    private long answered;

    /** Starts the node as soon as its followers listen. */
    ReplicationBaselineLeader(BenchmarkNodeConfig place) throws IOException, InterruptedException {
        log = new CircularLogFile(place.folder().resolve("log"));
        for (int node = 1; node < BenchmarkNode.COUNT; node++) {
            Socket follower = LoopbackConnector.connect(place.site().port(node));
            followers.add(follower);
            int number = node;
            DaemonThreadStarter.start("race-answers", () -> readAnswers(number, follower.getInputStream()));
        }
        DaemonThreadStarter.start("race-leader", this::lead);
    }

    /** Proposes a command, as {@link BenchmarkTarget#propose} does. */
    CompletableFuture<?> propose(byte[] command) {
        CompletableFuture<@Nullable Void> answer = new CompletableFuture<>();
        queue.add(new Command(command, answer));
        return answer;
    }

    private void lead() throws IOException, InterruptedException {
        while (true) {
            List<Command> batch = new ArrayList<>();
            batch.add(queue.take());
            queue.drainTo(batch);
            synchronized (this) {
                open.add(batch);
            }
            byte[] bytes = encode(batch);
            for (Socket follower : followers) {
                follower.getOutputStream().write(bytes);
            }
            log.append(ByteBuffer.wrap(bytes));
            onSynced(0);
        }
    }

    /** Encodes a batch as its total length, followed by each command with a length prefix. */
    private static byte[] encode(List<Command> batch) {
        int length = 0;
        for (Command command : batch) {
            length += Integer.BYTES + command.bytes.length;
        }
        byte[] bytes = new byte[Integer.BYTES + length];
        ByteBuffer out = ByteBuffer.wrap(bytes).putInt(length);
        for (Command command : batch) {
            out.putInt(command.bytes.length).put(command.bytes);
        }
        return bytes;
    }

    private void readAnswers(int node, InputStream answers) throws IOException {
        while (answers.read() >= 0) {
            onSynced(node);
        }
    }

    private synchronized void onSynced(int node) {
        synced[node]++;
        long[] sorted = synced.clone();
        Arrays.sort(sorted);
        long majority = sorted[BenchmarkNode.COUNT / 2];
        for (; answered < majority; answered++) {
            open.remove().forEach(command -> command.answer.complete(null));
        }
    }
}
