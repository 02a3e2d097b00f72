package dev.coracle.internal.state.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A slow machine may abandon a checkpoint, so the tests that expect one repeat the close until it has succeeded. */
@Tag("slow")
@Timeout(180)
class ClosingCheckpointTest {
    private final AtomicInteger checkpoints = new AtomicInteger();
    private final List<String> addresses = Ports.addresses(2);

    @TempDir
    private Path root;

    private class Journal extends FileJournal {
        @Override
        public void checkpoint(Path target) throws IOException {
            checkpoints.incrementAndGet();
            super.checkpoint(target);
        }
    }

    private RaftBuilder<String, Long, FileJournal> member(int number, FileJournal journal) {
        return Raft.builder(journal, Codec.utf8(), Codec.int64())
                .raftAddress(addresses.get(number))
                .dataDirectory(root.resolve("member" + number))
                .segmentBytes(1 << 20)
                .tickInterval(Duration.ofMillis(40))
                .requestTimeout(Await.TIMEOUT);
    }

    /** Returns the number of commands that a restart of the only member replays. */
    private int replayed() throws Exception {
        try (var raft = member(0, new Journal()).start()) {
            return raft.read(journal -> journal.applied).join();
        }
    }

    @Test
    void aRestartReplaysNothingAndAnIdleMemberTakesNoCheckpoint() throws Exception {
        Await.until(() -> {
            try (var raft = member(0, new Journal()).start()) {
                raft.propose("line").join();
            }
            checkpoints.set(0);
            return replayed() == 0;
        });

        assertThat(checkpoints).hasValue(0);
    }

    @Test
    void aLeaderAndItsFollowerEachTakeOne() throws Exception {
        Await.until(() -> {
            try (var first = member(0, new Journal()).start();
                    var second = member(1, new Journal()).join(addresses.get(0)).start()) {
                long lines = first.propose("line").join();
                assertThat(second.read(FileJournal::lines).join()).hasSize((int) lines);
            }
            try (var first = member(0, new Journal()).start();
                    var second = member(1, new Journal()).start()) {
                return first.read(journal -> journal.applied).join() == 0
                        && second.read(journal -> journal.applied).join() == 0;
            }
        });
    }

    @Test
    void allGroupsOfAHostTakeOne() throws Exception {
        List<FileJournal> journals = new CopyOnWriteArrayList<>();
        var type = GroupType.of(
                "journal",
                group -> {
                    FileJournal journal = new FileJournal();
                    journals.add(journal);
                    return journal;
                },
                Codec.utf8(),
                Codec.int64());
        AtomicInteger rounds = new AtomicInteger();
        Await.until(() -> {
            journals.clear();
            try (RaftHost host = RaftHost.builder()
                    .raftAddress(addresses.get(0))
                    .dataDirectory(root)
                    .segmentBytes(1 << 20)
                    .requestTimeout(Await.TIMEOUT)
                    .shards("lines", type, 3)
                    .start()) {
                int round = rounds.incrementAndGet();
                for (int shard = 0; shard < 3; shard++) {
                    assertThat(host.client("lines/" + shard, type)
                                    .propose("line")
                                    .join())
                            .isEqualTo(round);
                }
                return round > 1 && journals.stream().allMatch(journal -> journal.applied <= 1);
            }
        });
    }

    @Test
    void aGroupThatRecordsNoOutcomesTakesNone() throws Exception {
        var builder = member(0, new Journal());
        FrameworkAccess.get().claimLevel(builder, 10);
        try (var raft = builder.start()) {
            raft.snapshot().join();
            raft.propose("line").join();
        }

        assertThat(List.of(replayed(), replayed())).containsOnly(1);
    }

    @Test
    void aFailureAndASkippedEntryLeaveTheCommandsInTheLog() throws Exception {
        FileJournal failing = new Journal() {
            @Override
            public Long apply(String line) {
                if (line.equals("poison")) {
                    throw new IllegalStateException("a bug");
                }
                return super.apply(line);
            }
        };
        String entry;
        try (var raft = member(0, failing).start()) {
            raft.snapshot().join();
            raft.propose("line").join();
            var unused = raft.propose("poison");
            entry = raft.stopped().join().text().replaceAll("(?s).*set to \"([^\"]+)\".*", "$1");
        }
        checkpoints.set(0);

        try (var raft = member(0, new Journal()).skipEntry(entry).start()) {
            assertThat(raft.propose("next").join()).isEqualTo(2);
        }

        assertThat(checkpoints).hasValue(0);
    }

    @Test
    void aChangedRuleCanBeRolledBackAfterACleanClose() throws Exception {
        FileJournal original = new Journal();
        try (var raft = member(0, original).start()) {
            raft.snapshot().join();
            original.checkpointFailure = new IOException("the disk is full");
            raft.propose("first").join();
            raft.propose("second").join();
        }
        FileJournal changed = new Journal() {
            @Override
            public Long apply(String line) {
                throw new CommandRefusedException("a new rule");
            }
        };
        try (var raft = member(0, changed).start()) {
            Await.until(() -> raft.status().toString().contains("refuses the command"));
        }

        try (var raft = member(0, new Journal()).start()) {
            assertThat(raft.read(FileJournal::lines).join()).containsExactly("first", "second");
        }
    }

    @Test
    @SuppressWarnings("try") // The explicit close is the subject.
    void aCheckpointThatHangsIsAbandoned() throws Exception {
        Semaphore permits = new Semaphore(Integer.MAX_VALUE);
        FileJournal hanging = new Journal() {
            @Override
            public void checkpoint(Path target) throws IOException {
                permits.acquireUninterruptibly();
                super.checkpoint(target);
            }
        };
        try (var raft = member(0, hanging).start()) {
            raft.snapshot().join();
            raft.propose("line").join();
            permits.drainPermits();
            var failure = raft.readAt(Integer.MAX_VALUE, journal -> true).handle((value, thrown) -> {
                permits.release();
                return RaftException.of(thrown);
            });

            raft.close();

            assertThat(failure.join().kind()).isEqualTo(RaftException.Kind.STOPPED);
        }
    }
}
