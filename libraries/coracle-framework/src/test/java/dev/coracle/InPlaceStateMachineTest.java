package dev.coracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.effects.Once;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member keeps the files of an {@link InPlaceStateMachine} across a clean restart, and restores them on any doubt. */
@Timeout(60)
@Tag("slow")
class InPlaceStateMachineTest {
    private static final long DISK_ERROR = -1;

    /** Keeps a sum on the heap. */
    private static class PlainSum implements StateMachine<Long, Long> {
        final List<String> calls = new CopyOnWriteArrayList<>();
        long sum;
        long lastIndex;

        @Override
        public Long apply(Long number, EntryInfo entry) {
            lastIndex = entry.index();
            return apply(number);
        }

        @Override
        public Long apply(Long number) {
            calls.add("apply");
            return sum += number;
        }

        @Override
        public PinnedState snapshot() {
            long pinned = sum;
            return out -> {
                new DataOutputStream(out).writeLong(pinned);
                out.write(new byte[1 << 18]);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            calls.add("restore");
            sum = new DataInputStream(in).readLong();
        }
    }

    /** Saves the sum in a file when it is closed. */
    private static class Sum extends PlainSum implements InPlaceStateMachine<Long, Long> {
        Path file;

        @Override
        public void open(Path directory) throws IOException {
            calls.add("open");
            file = directory.resolve("sum");
            sum = Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
        }

        @Override
        public void close() throws IOException {
            Files.writeString(file, Long.toString(sum));
        }
    }

    @TempDir
    Path root;

    private <S extends StateMachine<Long, Long>> RaftBuilder<Long, Long, S> builder(S machine) {
        return Raft.builder(machine, Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .segmentBytes(64 << 10)
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(Cluster.PATIENCE)
                .dataDirectory(root);
    }

    private void addAndClose(PlainSum machine, long number) throws Exception {
        try (var raft = builder(machine).start()) {
            raft.propose(number).join();
        }
    }

    /** Restarts the member, checks its sum, and returns the calls that its state machine has received. */
    private List<String> restartWith(long sum) throws Exception {
        Sum machine = new Sum();
        try (var raft = builder(machine).start()) {
            assertThat(raft.read(state -> state.sum).join()).isEqualTo(sum);
        }
        return machine.calls;
    }

    private Path newestIn(String directory) throws IOException {
        try (Stream<Path> files = Files.list(root.resolve(directory))) {
            return files.max(Comparator.naturalOrder()).orElseThrow();
        }
    }

    private static void damage(Path path) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.seek(file.length() / 2);
            int old = file.read();
            file.seek(file.length() / 2);
            file.write(~old);
        }
    }

    @Test
    void aCleanRestartOnlyOpensTheFiles() throws Exception {
        addAndClose(new Sum(), 10);
        assertThat(restartWith(10)).containsExactly("open");
        addAndClose(new Sum(), 5);
        assertThat(restartWith(15)).containsExactly("open");
    }

    @Test
    void aCleanRestartDoesNotReadTheSnapshot() throws Exception {
        try (var raft = builder(new Sum()).start()) {
            raft.propose(10L).join();
            raft.snapshot().join();
        }
        Path snapshot = newestIn("snap");
        damage(snapshot);
        assertThat(restartWith(10)).containsExactly("open");
        assertThat(snapshot).as("not set aside as damaged").exists();
    }

    @Test
    void aCleanRestartKeepsTheIdempotencyKeys() throws Exception {
        for (int run = 0; run < 3; run++) {
            Sum machine = new Sum();
            try (var raft = builder(machine).start()) {
                assertThat(raft.propose(10L, Once.key("order-1")).join()).isEqualTo(10);
            }
            assertThat(machine.calls)
                    .isEqualTo(run == 0 ? List.of("open", "open", "restore", "apply") : List.of("open"));
        }
    }

    @Test
    void entriesBeforeARestartCountTowardsTheNextSnapshot() throws Exception {
        for (int run = 0; run < 2; run++) {
            try (var raft = builder(new Sum()).snapshotEntries(30).start()) {
                for (int i = 0; i < 18; i++) {
                    raft.propose(1L).join();
                }
                if (run == 1) {
                    Await.until("a snapshot", () -> raft.status().snapshotIndex() >= 30);
                }
            }
        }
    }

    @Test
    void aChangedFileIsRestored() throws Exception {
        Sum machine = new Sum();
        addAndClose(machine, 10);
        Files.writeString(machine.file, "99");
        assertThat(restartWith(10)).containsExactly("open", "restore", "apply");
    }

    @Test
    void aMemberThatHasLostItsSnapshotReplaysIntoAnEmptyDirectory() throws Exception {
        addAndClose(new PlainSum(), 10);
        assertThat(restartWith(10)).contains("restore");
        Files.delete(newestIn("snap"));
        assertThat(restartWith(10)).containsExactly("open", "open", "restore", "apply");
    }

    @Test
    void aDamagedMarkerIsIgnored() throws Exception {
        addAndClose(new Sum(), 10);
        damage(newestIn("state/clean-stop"));
        assertThat(restartWith(10)).contains("restore");
    }

    @Test
    void aMarkerIsIgnoredAfterAPlainStateMachineHasRun() throws Exception {
        addAndClose(new Sum(), 10);
        addAndClose(new PlainSum(), 5);
        assertThat(restartWith(15)).contains("restore");
    }

    @Test
    void aFailedCloseLeavesNoMarker() throws Exception {
        addAndClose(
                new Sum() {
                    @Override
                    public void close() throws IOException {
                        if (sum > 0) {
                            throw new IOException("no space");
                        }
                    }
                },
                10);
        assertThat(restartWith(10)).contains("restore");
    }

    @Test
    void aDiskErrorStopsTheMemberAndLeavesNoMarker() throws Exception {
        Sum failing = new Sum() {
            @Override
            public Long apply(Long number) {
                sum = 99;
                throw new UncheckedIOException(new IOException("I/O error"));
            }
        };
        try (var raft = builder(failing).start()) {
            var unused = raft.propose(DISK_ERROR);
            assertThat(raft.stopped().join().text())
                    .contains("could not use its files")
                    .doesNotContain("skipEntry");
        }
        assertThat(restartWith(DISK_ERROR)).contains("restore");
    }

    @Test
    void filesThatCannotBeOpenedFailOneStart() throws Exception {
        addAndClose(new Sum(), 10);
        Sum failing = new Sum() {
            @Override
            public void open(Path directory) throws IOException {
                throw new IOException("not a database");
            }
        };
        assertThatThrownBy(() -> builder(failing).start()).hasMessageContaining("not a database");
        assertThat(restartWith(10)).contains("restore");
    }

    @Test
    void skippingACommandNeitherUsesNorLeavesAMarker() throws Exception {
        Sum first = new Sum();
        String entry;
        try (var raft = builder(first).start()) {
            raft.propose(1L).join();
            raft.propose(10L).join();
            entry = Long.toHexString(raft.clusterId()) + ":" + first.lastIndex;
        }
        try (var raft = builder(new Sum()).skipEntry(entry).start()) {
            assertThat(raft.read(state -> state.sum).join()).isEqualTo(1);
        }
        assertThat(root.resolve("state/clean-stop")).doesNotExist();
    }

    @Test
    void aReplicaKeepsItsFilesAcrossARestartOfItsHost() throws Exception {
        for (int run = 1; run <= 2; run++) {
            List<Sum> machines = new CopyOnWriteArrayList<>();
            GroupType<Long, Long, Sum> type = GroupType.of(
                    "sums",
                    group -> {
                        Sum machine = new Sum();
                        machines.add(machine);
                        return machine;
                    },
                    Codec.int64(),
                    Codec.int64());
            try (RaftHost host = RaftHost.builder()
                    .raftAddress("127.0.0.1:0")
                    .dataDirectory(root)
                    .requestTimeout(Cluster.PATIENCE)
                    .group("sum", type)
                    .start()) {
                assertThat(host.client("sum", type).propose(10L).join()).isEqualTo(10L * run);
            }
            assertThat(machines.stream().flatMap(machine -> machine.calls.stream()))
                    .containsExactlyElementsOf(
                            run == 1 ? List.of("open", "open", "restore", "apply") : List.of("open", "apply"));
            if (run == 1) {
                // The second start would not resume if it read the snapshot.
                Path replica = machines.get(machines.size() - 1)
                        .file
                        .resolve("../../..")
                        .normalize();
                damage(newestIn(replica.resolve("snap").toString()));
            }
        }
    }

    @Test
    void aRestoreIsReportedAsHangingOnlyWhenItStopsReading() throws Exception {
        CompletableFuture<Boolean> stopReading = new CompletableFuture<>();
        CompletableFuture<Boolean> finish = new CompletableFuture<>();
        Sum slow = new Sum() {
            @Override
            public void restore(InputStream in) throws IOException {
                super.restore(in);
                while (!stopReading.isDone() && in.read() >= 0) {
                    LockSupport.parkNanos(1_000_000);
                }
                finish.join();
            }
        };
        String address = Ports.address();
        Path second = root.resolve("second");
        try (var leader = builder(new PlainSum()).start()) {
            leader.propose(10L).join();
            var learner = builder(slow)
                    .dataDirectory(second)
                    .raftAddress(address)
                    .learner(true)
                    .join(leader.members().get(0).address());
            FutureTask<Raft<?, ?, ?>> start = new FutureTask<>(learner::start);
            new Thread(start).start();
            try (var operator =
                    ClusterClient.open(List.of(leader.members().get(0).address()))) {
                Await.until("the restore", () -> warnings(operator).contains("[it is restoring the snapshot at entry"));
                stopReading.complete(true);
                Await.until("the hang", () -> warnings(operator).contains("hangs"));
            } finally {
                stopReading.complete(true);
                finish.complete(true);
                start.get().close();
            }
        }
    }

    private static String warnings(ClusterClient operator) {
        return operator.status().join().stream()
                .map(MemberReport::warnings)
                .toList()
                .toString();
    }
}
