package dev.coracle.lab.torture;

import com.fasterxml.jackson.databind.JsonNode;
import dev.coracle.ClusterClient;
import dev.coracle.StartException;
import dev.coracle.StoppedMember;
import dev.coracle.examples.ChildJvmCommandBuilder;
import dev.coracle.examples.WorkingDirectories;
import dev.coracle.examples.demo.MemstoreHttpClient;
import dev.coracle.examples.demo.MemstoreProcess;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.lab.torture.RequestHistoryRecorder.OnceWrite;
import dev.coracle.node.StorageException;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Takes backups while faults are being injected, and verifies them. Each backup is restored into a separate memstore
 * (the example key-value server), and must contain the writes that were acknowledged before the backup began.
 *
 * <p>A key that is written only once must simply be present. For keys that clients overwrite, the restored values are
 * added to the operation history as reads, and are checked for linearizability.
 */
final class BackupVerifier implements AutoCloseable {
    private static final int MEAN_PAUSE_MILLIS = 3_000;
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final MemstoreHttpClient.Answer ABSENT = new MemstoreHttpClient.Answer(404, "");

    private final List<ClusterMemberProcess> members;
    private final ReadWriteWorkload clients;
    private final RequestHistoryRecorder recorder;
    private final SplittableRandom random;
    private final Path file;
    private final Path directory;
    private final MemstoreProcess restored;
    private final List<String> restoredOptions;
    private final MemstoreHttpClient web = new MemstoreHttpClient(MemstoreHttpClient.PATIENT);
    private final Thread thread = new Thread(this::run, "torture-backups");
    private final CountDownLatch finishing = new CountDownLatch(1);
    private final AtomicInteger complete = new AtomicInteger();
    private final AtomicInteger compared = new AtomicInteger();
    private final AtomicInteger refused = new AtomicInteger();

    /**
     * The problem found in the last backup, or null. After a problem, the backup's files are kept and no more backups
     * are taken.
     */
    private volatile @Nullable String fault;

    BackupVerifier(
            ClusterTortureRun.Options options,
            List<ClusterMemberProcess> members,
            ReadWriteWorkload clients,
            RequestHistoryRecorder recorder) {
        this.members = members;
        this.clients = clients;
        this.recorder = recorder;
        random = new SplittableRandom(options.seed());
        file = options.folder().resolve("last.backup");
        directory = options.folder().resolve("restored");
        restoredOptions = List.of("--segment-bytes", "262144", "--on-disk=" + options.isOnDisk());
        restored = new MemstoreProcess(
                0,
                directory,
                options.folder().resolve("restored.log"),
                ChildJvmCommandBuilder.command(ChildJvmCommandBuilder.SMALL, options.mainClass()));
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    /**
     * Asks the thread that takes backups to stop. The thread does not stop until it has verified at least one backup
     * that contains acknowledged writes.
     */
    void finish() {
        finishing.countDown();
    }

    boolean isFinished() {
        return !thread.isAlive();
    }

    /** Returns the result of the backup checks. */
    ClusterTortureRun.Check check() {
        String wrong = isFinished() ? fault : "the last one did not end in time";
        return new ClusterTortureRun.Check(
                "backups restore what was acknowledged",
                wrong == null,
                wrong == null
                        ? "all " + complete + ", the last with " + compared + " writes; " + refused
                                + " more could not be taken"
                        : wrong);
    }

    @Override
    public void close() {
        thread.interrupt();
        restored.kill();
    }

    private void run() {
        try {
            while (compared.get() == 0) {
                Thread.sleep(random.nextInt(MEAN_PAUSE_MILLIS));
                backUpAndCompare();
            }
            while (!finishing.await(random.nextInt(2 * MEAN_PAUSE_MILLIS), TimeUnit.MILLISECONDS)) {
                backUpAndCompare();
            }
        } catch (Exception | Error e) {
            fault = file + ": " + e;
        }
    }

    private void backUpAndCompare()
            throws IOException, StartException, StorageException, ShellException, InterruptedException {
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        Map<Long, Integer> reads = new TreeMap<>();
        List<OnceWrite> before;
        String address = members.get(random.nextInt(members.size())).process().raftAddress();
        try (ClusterClient client = ClusterClient.open(List.of(address))) {
            clients.sharedKeys().forEach(key -> reads.put(key, recorder.read("backup of key " + key, key)));
            before = recorder.onceWrites();
            client.backup(backup);
        } catch (IOException e) {
            refused.incrementAndGet();
            reads.values().forEach(recorder::unknown);
            return;
        }
        Files.write(file, backup.toByteArray());
        Map<Long, MemstoreHttpClient.Answer> found = restore();
        reads.forEach((key, read) -> recorder.wasRead(read, found.getOrDefault(key, ABSENT)));
        LostWriteCheckResult back = LostWriteCheckResult.of(before, found);
        if (!back.lost().isEmpty()) {
            throw new IOException("it lacks " + back.lost().size() + " of " + back.acknowledged() + " writes"
                    + ClusterTortureRun.some(back.lost()));
        }
        WorkingDirectories.delete(directory);
        compared.set(back.acknowledged());
        complete.incrementAndGet();
    }

    /** Restores the backup into a new memstore, and returns all of its entries. */
    private Map<Long, MemstoreHttpClient.Answer> restore()
            throws IOException, StartException, StorageException, ShellException, InterruptedException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
            StoppedMember.restore(in, directory);
        }
        try {
            do {
                Files.deleteIfExists(restored.log());
                restored.pickPorts();
                restored.start(restoredOptions);
                ProcessPoller.until(
                        START_TIMEOUT,
                        () -> !restored.isAlive()
                                || web.get(restored, "/digest").isOk());
            } while (restored.lostItsAddress());
            return entries();
        } finally {
            restored.kill();
            restored.awaitEnd();
        }
    }

    private Map<Long, MemstoreHttpClient.Answer> entries() throws IOException, InterruptedException {
        Map<Long, MemstoreHttpClient.Answer> found = new TreeMap<>();
        String after = "";
        do {
            JsonNode page = web.json(restored, "/store?limit=1000" + after);
            if (page.isMissingNode()) {
                throw new IOException("the restored member does not serve; its log is " + restored.log());
            }
            for (JsonNode entry : page.path("entries")) {
                found.put(
                        entry.path("key").asLong(),
                        new MemstoreHttpClient.Answer(200, entry.path("value").asText()));
            }
            after = page.has("next") ? "&after=" + page.path("next").asText() : "";
        } while (!after.isEmpty());
        return found;
    }
}
