package dev.coracle.internal.state.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Cluster;
import dev.coracle.ClusterClient;
import dev.coracle.Codec;
import dev.coracle.DiskStateMachine;
import dev.coracle.Inspector;
import dev.coracle.Internals;
import dev.coracle.Journal;
import dev.coracle.QueryableStateMachine;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.StateMachine;
import dev.coracle.StoppedMember;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.FileDisk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.testsupport.Await;
import dev.coracle.wal.FileSnapshotStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members whose machines are on disk, over real files and the loopback. */
@Tag("slow")
class DiskStateMachineLifecycleTest {
    @TempDir
    Path root;

    private final Map<String, String> addresses = new HashMap<>();
    private final List<Raft<?, ?, ?>> started = new ArrayList<>();

    /** Reads the snapshots of {@link Journal}. */
    private static class RestoringJournal extends FileJournal {
        @Override
        public void restore(InputStream in) throws IOException {
            Journal old = new Journal();
            old.restore(in);
            lines.addAll(old.lines());
        }
    }

    /** Reads and writes the snapshots of {@link Journal}. */
    private static final class MovingJournal extends RestoringJournal {
        @Override
        public PinnedState snapshot() {
            Journal old = new Journal();
            lines.forEach(old::apply);
            return old.snapshot();
        }
    }

    @AfterEach
    void stop() {
        started.forEach(Raft::close);
    }

    private <S extends StateMachine<String, Long>> RaftBuilder<String, Long, S> builder(String name, S machine) {
        return Raft.builder(machine, Codec.utf8(), Codec.int64())
                .raftAddress(addresses.computeIfAbsent(
                        name, absent -> Cluster.freeAddresses(1).get(0)))
                .dataDirectory(root.resolve(name))
                .tickInterval(Duration.ofMillis(20))
                .requestTimeout(Cluster.PATIENCE)
                .catchUpEntries(0)
                .segmentBytes(64 << 10);
    }

    /** Member {@code a} founds the cluster, and the others join it. */
    private <S extends StateMachine<String, Long>> Raft<String, Long, S> start(String name, S machine)
            throws StartException, StorageException {
        RaftBuilder<String, Long, S> builder = builder(name, machine);
        boolean joins = !name.equals("a") && !Files.exists(root.resolve(name).resolve("cluster"));
        Raft<String, Long, S> raft = (joins ? builder.join(addresses.get("a")) : builder).start();
        started.add(raft);
        return raft;
    }

    /** Member {@code a}, with the lines "one" and "two" in a segment each. */
    private <S extends FileJournal> Raft<String, Long, S> startWithTwoSegments(S machine) throws Exception {
        Raft<String, Long, S> raft = start("a", machine);
        // The leader's own entries must precede the last snapshot.
        Await.until(
                "the switch", () -> Internals.engine(raft).replica().required().onDisk());
        for (String line : List.of("one", "two")) {
            raft.propose(line).join();
            Internals.awaitRecordedOutcomes(raft);
            raft.snapshot().join();
        }
        Await.until("one checkpoint", () -> checkpoints("a").size() == 1);
        return raft;
    }

    private List<Path> checkpoints(String name) {
        try (Stream<Path> all = Files.list(root.resolve(name).resolve("checkpoints"))) {
            return all.toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path checkpointFile(String file) {
        return checkpoints("a").get(0).resolve(file);
    }

    private static List<String> lines(Raft<String, Long, ? extends FileJournal> raft) {
        return raft.read(FileJournal::lines).join();
    }

    /** Changes a file's first byte as a failing medium does, without a trace in its attributes. */
    private static void rot(Path file) throws IOException {
        Files.write(file, new byte[] {'1'}, StandardOpenOption.WRITE);
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
    }

    private FileSnapshotStore snapFiles(String name) {
        return FileSnapshotStore.forReading(new FileDisk(), root.resolve(name).resolve("snap"), 0);
    }

    private boolean newestIsCheckpoint(String name) throws Exception {
        FileSnapshotStore files = snapFiles(name);
        try (SnapshotStore.Source source = files.open(0, files.list(0).get(0))) {
            return SnapshotHeader.read(source.data()).checkpoint();
        }
    }

    @Test
    void aRestartLinksTheCheckpointAndAppliesOnlyWhatFollows() throws Exception {
        FileJournal machine = new FileJournal();
        try (var raft = startWithTwoSegments(machine)) {
            raft.propose("three").join();
            machine.checkpointFailure = new IOException("the close must leave a command to replay");
        }
        Files.writeString(root.resolve("a/state/leftover"), "");
        Files.createDirectories(root.resolve("a/checkpoints/0000000000000063-1.tmp/half"));

        assertThat(lines(start("a", machine))).containsExactly("one", "two", "three");

        assertThat(machine.applied).isEqualTo(4);
        assertThat(machine.calls).containsExactly("open on apply", "close on apply", "open on apply");
        assertThat(checkpoints("a")).hasSize(1);
        assertThat(root.resolve("a/state/leftover")).doesNotExist();
        assertThat(Files.isSameFile(checkpointFile("segments/0"), root.resolve("a/state/segments/0")))
                .isTrue();
        assertThat(Files.isSameFile(checkpointFile("count"), root.resolve("a/state/count")))
                .isFalse();
    }

    @Test
    void aNewMemberGetsTheFilesAndDigestsAreCompared() throws Exception {
        var a = startWithTwoSegments(new FileJournal());
        FileJournal machine = new FileJournal();
        var b = start("b", machine);

        assertThat(lines(b)).containsExactly("one", "two");
        assertThat(machine.applied).isZero();
        assertThat(a.verify(Cluster.PATIENCE).join().digests()).hasSize(2);

        b.read(state -> state.lines.set(0, "other")).join();
        assertThat(a.verify(Cluster.PATIENCE).join().differing()).hasSize(2);

        machine.offersDigest = false;
        assertThat(a.verify(Cluster.PATIENCE).join().problems())
                .containsExactly("member 2 cannot be compared: its DiskStateMachine does not implement digest()");
    }

    @Test
    void backupsOfRunningAndStoppedMembersAreRestored() throws Exception {
        ByteArrayOutputStream running = new ByteArrayOutputStream();
        ByteArrayOutputStream stopped = new ByteArrayOutputStream();
        try (var raft = startWithTwoSegments(new FileJournal())) {
            raft.backup(running);
            raft.propose("three").join();
            raft.read(journal -> journal.checkpointFailure = new IOException("keep the entry in the log"))
                    .join();
        }
        try (StoppedMember member = StoppedMember.open(root.resolve("a"))) {
            member.backup(stopped);
            member.beginNewCluster();
        }
        StoppedMember.restore(new ByteArrayInputStream(running.toByteArray()), root.resolve("b"));
        StoppedMember.restore(new ByteArrayInputStream(stopped.toByteArray()), root.resolve("c"));

        assertThat(lines(start("a", new FileJournal()))).containsExactly("one", "two", "three");
        assertThat(lines(start("b", new FileJournal()))).containsExactly("one", "two");
        assertThat(lines(start("c", new FileJournal()))).containsExactly("one", "two", "three");
        assertThat(checkpoints("c")).hasSize(1);
    }

    @Test
    void aFailedCheckpointCostsOnlyThatSnapshot() throws Exception {
        FileJournal machine = new FileJournal();
        var raft = startWithTwoSegments(machine);
        machine.checkpointFailure = new IOException("No space left on device");
        raft.propose("three").join();

        assertThatThrownBy(() -> raft.snapshot().join())
                .hasMessageContaining("checkpoint failed")
                .hasMessageContaining("No space left on device");

        assertThat(checkpoints("a")).hasSize(1);
        machine.checkpointFailure = null;
        raft.snapshot().join();
        raft.close();
        assertThat(lines(start("a", new FileJournal()))).containsExactly("one", "two", "three");
    }

    @Test
    void aMissingOrDamagedFileRefusesTheStartUntilItIsBack() throws Exception {
        startWithTwoSegments(new FileJournal()).close();
        Path segment = checkpointFile("segments/0");
        Path count = checkpointFile("count");

        Files.writeString(segment, "six\n");
        assertRefused(segment + " does not match its checksum");
        Files.writeString(segment, "");
        assertRefused(segment + " has 0 bytes instead of 4");
        Files.delete(segment);
        assertRefused(segment + " is missing");
        Files.writeString(segment, "one\n");
        rot(count);
        assertRefused(count + " does not match its checksum");
        Files.writeString(count, "2");

        assertThat(lines(start("a", new FileJournal()))).containsExactly("one", "two");
    }

    private void assertRefused(String text) {
        assertThatThrownBy(() -> start("a", new FileJournal()))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining(text)
                .hasMessageContaining("join again");
    }

    private static void awaitWarning(Raft<?, ?, ?> raft, String text) {
        Await.until("a warning", () -> raft.status().warnings().toString().contains(text));
    }

    private static void awaitVoters(Raft<?, ?, ?> raft, int count) {
        Await.until(
                count + " voters", () -> raft.status().configuration().voters().size() == count);
    }

    @Test
    void aSoleMemberWithRotInAFileInUseWarnsAndGoesOn() throws Exception {
        var raft = startWithTwoSegments(new FileJournal());
        assertThat(Inspector.findCheckpointDamage(root.resolve("a/snap"))).isEmpty();
        rot(checkpointFile("segments/0"));
        assertThat(Inspector.findCheckpointDamage(root.resolve("a/snap"))).isPresent();

        assertThatThrownBy(() -> raft.backup(OutputStream.nullOutputStream()))
                .hasMessageContaining("segments/0 does not match its checksum");

        awaitWarning(raft, "segments/0 does not match its checksum");
        assertThat(raft.propose("three").join()).isEqualTo(3);
        Files.writeString(root.resolve("a/state/segments/0"), "one\n");
        Await.until("no warning", () -> raft.status().warnings().isEmpty());
        raft.backup(OutputStream.nullOutputStream());
    }

    @Test
    void rotInAFileInUseStopsTheMemberOnceTheOthersHaveAMajority() throws Exception {
        var a = startWithTwoSegments(new FileJournal());
        var b = start("b", new FileJournal());
        var c = start("c", new FileJournal());
        awaitVoters(b, 3);
        c.close();
        rot(root.resolve("a/state/segments/0"));

        assertThatThrownBy(() -> a.backup(OutputStream.nullOutputStream()))
                .hasMessageContaining("segments/0 does not match its checksum");

        Await.until("the handover", () -> b.status().leader() == b.id());
        assertThat(b.propose("three").join()).isEqualTo(3);
        try (ClusterClient client = ClusterClient.open(List.of(addresses.get("a"), addresses.get("b")))) {
            client.backup(OutputStream.nullOutputStream());
        }
        assertThat(a.stopped()).isNotDone();

        c = start("c", new FileJournal());
        assertThat(a.stopped().join().text()).contains("segments/0 does not match its checksum");
        assertThat(lines(c)).containsExactly("one", "two", "three");
        assertRefused("segments/0 was found damaged");
        assertThat(Inspector.findCheckpointDamage(root.resolve("a/snap")).orElseThrow())
                .contains("segments/0");
    }

    @Test
    void rotInACopyIsMendedByTheNextCheckpoint() throws Exception {
        var raft = startWithTwoSegments(new FileJournal());
        rot(checkpointFile("count"));

        assertThatThrownBy(() -> raft.backup(OutputStream.nullOutputStream()))
                .hasMessageContaining("count does not match its checksum");

        assertThat(lines(start("b", new FileJournal()))).containsExactly("one", "two");
        assertThat(raft.stopped()).isNotDone();
    }

    @Test
    void aMachineThatWritesToALinkedFileIsStopped() throws Exception {
        var raft = startWithTwoSegments(new FileJournal());
        Files.writeString(root.resolve("a/state/segments/0"), "six\n");
        raft.propose("three").join();

        var unused = raft.snapshot();

        assertThat(raft.stopped().join().text()).contains("segments/0 was modified", "neverChanges");
    }

    @Test
    void aFileThatTheCheckpointCopiedIsNotLinkedAtAStart() throws Exception {
        startWithTwoSegments(new FileJournal()).close();
        assertThat(checkpointFile(".coracle-copies")).hasContent("count");
        var raft = start("a", new FileJournal() {
            @Override
            public boolean neverChanges(String file) {
                return true;
            }
        });
        Files.writeString(root.resolve("a/state/count"), "modified");
        raft.close();

        assertThat(lines(start("a", new FileJournal()))).containsExactly("one", "two");
        assertThat(root.resolve("a/state/.coracle-copies")).doesNotExist();
    }

    @Test
    void aLinkToAFileThatMayChangeIsReplacedByACopy() throws Exception {
        var raft = startWithTwoSegments(new FileJournal() {
            @Override
            public boolean neverChanges(String file) {
                return false;
            }
        });
        Files.writeString(root.resolve("a/state/segments/0"), "modified");
        raft.close();

        assertThat(lines(start("a", new FileJournal()))).containsExactly("one", "two");
    }

    /** Puts a file into a checkpoint. */
    private interface Saving {
        void save(Path file, Path saved) throws IOException;
    }

    /** The file {@code name} of the working directory is modified in each of three runs. */
    private void assertCheckpointSurvives(String name, boolean neverChanges, Saving saving) throws Exception {
        for (int run = 0; run < 3; run++) {
            try (var raft = start("a", new FileJournal() {
                @Override
                public void checkpoint(Path target) throws IOException {
                    super.checkpoint(target);
                    saving.save(directory.resolve(name), target.resolve("saved"));
                }

                @Override
                public boolean neverChanges(String file) {
                    return neverChanges || super.neverChanges(file);
                }
            })) {
                if (run == 0) {
                    raft.propose("one").join();
                    raft.snapshot().join();
                }
                Files.writeString(root.resolve("a/state").resolve(name), "modified " + run);
                assertThat(lines(raft)).containsExactly("one");
            }
        }
    }

    @Test
    void aFileThatOnlyTheCheckpointHasIsNotLinkedAtAStart() throws Exception {
        assertCheckpointSurvives("saved", true, (file, saved) -> Files.writeString(saved, "first"));
    }

    @Test
    void aLinkUnderAnotherNameIsReplacedByACopy() throws Exception {
        assertCheckpointSurvives(
                "log", false, (file, saved) -> Files.createLink(saved, Files.writeString(file, "first")));
    }

    @Test
    void aModifiedFileThatIsNoLongerLinkedLeavesASoundCheckpoint() throws Exception {
        FileJournal machine = new FileJournal() {
            @Override
            public boolean neverChanges(String file) {
                return applied < 3 && super.neverChanges(file);
            }
        };
        var raft = startWithTwoSegments(machine);
        Files.writeString(root.resolve("a/state/segments/0"), "six\n");
        raft.propose("three").join();

        var unused = raft.snapshot();

        assertThat(raft.stopped().join().text()).contains("segments/0 was modified");
        assertThat(lines(start("a", new FileJournal()))).containsExactly("six", "two", "three");
    }

    @Test
    void aFailingDiskIsNoReasonToSkipACommand() throws Exception {
        var raft = start("a", new FileJournal() {
            @Override
            public Long apply(String line) {
                throw new UncheckedIOException(new IOException("Input/output error"));
            }
        });

        var unused = raft.propose("one");

        assertThat(raft.stopped().join().text()).contains("must not be skipped").doesNotContain("skipEntry");
    }

    @Test
    void onlyAFailureOfTheStorageInAQueryStopsTheMember() throws Exception {
        class Unreadable extends FileJournal implements QueryableStateMachine<String, Long> {
            @Override
            public Long query(String query) {
                IOException cause = new IOException("Input/output error");
                throw query.equals("disk")
                        ? new DiskStateMachine.StorageFailedException("check the disk", cause)
                        : new UncheckedIOException(cause);
            }
        }
        var raft = start("a", new Unreadable());
        assertThatThrownBy(raft.query("own", Duration.ofSeconds(30))::join).hasMessageContaining("the query threw");
        assertThat(raft.propose("one").join()).isOne();

        assertThatThrownBy(raft.query("disk", Duration.ofSeconds(30))::join).hasMessageNotContaining("the query threw");

        assertThat(raft.stopped().join().text()).isEqualTo("a query could not read the state: check the disk");
    }

    @Test
    void aDirectoryOfTheUserIsNotEmptied() throws Exception {
        Path own = Files.createDirectories(root.resolve("a/state")).resolve("mine");
        Files.writeString(own, "");

        assertThatThrownBy(() -> start("a", new FileJournal())).hasMessageContaining("Move them elsewhere");

        Files.delete(own);
        assertThat(start("a", new FileJournal()).propose("one").join()).isOne();
    }

    @Test
    void theDirectoryOfAHangingMachineStaysLocked() throws Exception {
        CompletableFuture<Long> entered = new CompletableFuture<>();
        CompletableFuture<Long> returns = new CompletableFuture<>();
        var raft = start("a", new FileJournal() {
            @Override
            public Long apply(String line) {
                entered.complete(0L);
                return returns.join();
            }
        });
        var unused = raft.propose("one");
        entered.join();
        raft.close();

        assertThatThrownBy(() -> start("a", new FileJournal())).hasMessageContaining("is in use");

        returns.complete(1L);
        Await.until("the unlocking", () -> {
            try {
                return lines(start("a", new FileJournal())).equals(List.of("one"));
            } catch (StartException | StorageException e) {
                return false;
            }
        });
    }

    @Test
    void aPinnedStateEndsBeforeItsMachineIsClosed() throws Exception {
        CountDownLatch writing = new CountDownLatch(1);
        FileJournal machine = new FileJournal() {
            @Override
            public Optional<PinnedState> digest() {
                return Optional.of(out -> {
                    try {
                        while (true) {
                            out.write(0);
                            writing.countDown();
                        }
                    } finally {
                        calls.add("written");
                    }
                });
            }
        };
        var raft = start("a", machine);
        var unused = raft.verify(Cluster.PATIENCE);
        writing.await();

        raft.close();

        assertThat(machine.calls).containsExactly("open on apply", "written", "close on apply");
    }

    @Test
    void anApplicationMovesFromTheHeapByARollingUpgrade() throws Exception {
        var a = start("a", new Journal());
        a.propose("one").join();
        a.snapshot().join();
        var b = start("b", new Journal());
        a.close();
        var moved = start("a", new MovingJournal());
        moved.propose("two").join();
        moved.snapshot().join();
        assertThat(newestIsCheckpoint("a")).isFalse();
        assertThat(moved.verify(Cluster.PATIENCE).join().problems()).isEmpty();

        b.close();
        var last = start("b", new MovingJournal());
        Await.until("a checkpoint", () -> {
            last.snapshot().join();
            return Files.exists(root.resolve("b/checkpoints"));
        });

        last.close();
        assertThatThrownBy(() -> start("b", new Journal()))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("it is on the heap", "a DiskStateMachine");
        assertThat(lines(start("b", new FileJournal()))).containsExactly("one", "two");
        assertThat(newestIsCheckpoint("b")).isTrue();
        assertThatThrownBy(() -> start("c", new Journal())).hasMessageContaining("has its state machine on the heap");
        assertThat(Files.readString(root.resolve("b/cluster"))).contains("on-disk=true");
    }

    @Test
    void aMachineWithoutSnapshotTakesNoCheckpointWhileAMemberIsOnTheHeap() throws Exception {
        var a = start("a", new Journal());
        var b = start("b", new Journal());
        awaitVoters(b, 2);
        a.propose("one").join();
        a.close();
        var moved = start("a", new RestoringJournal());
        moved.propose("two").join();

        String reason =
                "member 2 has its state machine on the heap, and this DiskStateMachine does not implement snapshot";
        assertThatThrownBy(() -> moved.snapshot().join()).hasMessageContaining(reason);
        assertThat(moved.verify(Cluster.PATIENCE).join().problems())
                .singleElement()
                .asString()
                .contains(reason);

        // Nor while it cannot know: the replayed log makes a snapshot due.
        moved.close();
        b.close();
        var alone = builder("a", new RestoringJournal()).snapshotEntries(1).start();
        started.add(alone);
        assertThatThrownBy(() -> alone.snapshot().join()).hasMessageContaining("too few voters have confirmed");
        var last = start("b", new Journal());
        alone.propose("three").join();
        assertThat(root.resolve("a/checkpoints")).doesNotExist();

        last.close();
        start("b", new RestoringJournal());
        Await.until(
                "the switch", () -> Internals.engine(alone).replica().required().onDisk());
        alone.snapshot().join();
        assertThat(newestIsCheckpoint("a")).isTrue();
    }

    /** A member without checkpoints stores a received stream whole, and then stops. */
    @Test
    void aStreamThatWasStoredWholeIsUnpacked() throws Exception {
        startWithTwoSegments(new FileJournal()).close();
        FileSnapshotStore files = snapFiles("a");
        EntryId id = files.list(0).get(0);
        try (var source = CheckpointSnapshotStore.forStreams(new CheckpointDirectories(new FileDisk(), files))
                        .open(0, id);
                var sink = files.create(0, source.metadata())) {
            source.data().transferTo(sink.data());
            sink.commit();
        }
        assertThat(checkpoints("a")).isEmpty();

        assertThat(lines(start("a", new FileJournal()))).containsExactly("one", "two");
        assertThat(lines(start("b", new FileJournal()))).containsExactly("one", "two");
    }

    @Test
    void refusesUnsupportedSettingsAndASharedMachine() throws Exception {
        assertThatThrownBy(Raft.builder(new FileJournal(), Codec.utf8(), Codec.int64())
                        .raftAddress("127.0.0.1:0")
                        .inMemory()::start)
                .hasMessage("inMemory: true must not be given with a DiskStateMachine, which needs dataDirectory");
        assertThatThrownBy(builder("a", new FileJournal()).dialect(Dialect.RAFT_RS)::start)
                .hasMessageContaining("needs the native dialect");
        FileJournal shared = new FileJournal();
        start("a", shared);
        assertThatThrownBy(builder("b", shared)::start).hasMessageContaining("that member still runs");
    }

    /** Each archive has a data directory and a backup, as the first version with that format wrote them. */
    @ParameterizedTest
    @ValueSource(strings = {"head-3.zip", "copy-list.zip"})
    void theFirstCheckpointsAreStillRead(String archive) throws Exception {
        unpack(archive);

        assertThat(lines(start("a", new FileJournal()))).containsExactly("one", "two", "three");
        assertThat(lines(start("b", new FileJournal()))).containsExactly("one", "two");
    }

    /** The snapshots require level 5, and an entry behind them also application version 1. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theFirstFilesThatRequireLevel5AreStillRead(boolean onDisk) throws Exception {
        unpack(onDisk ? "level-5-disk.zip" : "level-5-heap.zip");

        for (String name : List.of("a", "b")) {
            StateMachine<String, Long> machine = onDisk ? new FileJournal() : new Journal();
            assertThatThrownBy(builder(name, machine)::start)
                    .hasMessageContaining("requires application version 1 at Coracle level 5");
            try (var raft = builder(name, machine).applicationVersion(1).start()) {
                assertThat(raft.propose("three").join()).isEqualTo(3);
                // The leader raises the level in the background, and keeps the other requirements.
                Await.untilAsserted(
                        () -> assertThat(Internals.engine(raft).replica().required())
                                .isEqualTo(new CompatibilityVersion(10, onDisk, 1)));
            }
        }
    }

    /** Unpacks the directory of member {@code a}, and restores the backup as that of {@code b}. */
    private void unpack(String archive) throws Exception {
        try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream(archive))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = root.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
        try (InputStream backup = Files.newInputStream(root.resolve("backup"))) {
            StoppedMember.restore(backup, root.resolve("b"));
        }
    }
}
