package dev.coracle.internal.state.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Journal;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.effects.EffectEntryApplier;
import dev.coracle.internal.state.machine.AppliedEntryHashChain.Point;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rolling hash of what was applied. */
@Tag("slow")
class AppliedEntryHashChainTest {
    private final AppliedEntryHashChain chain = new AppliedEntryHashChain();

    private static byte[] data(long index) {
        return new byte[] {(byte) index, (byte) (index >>> 8)};
    }

    private static void fill(AppliedEntryHashChain chain, long from, long to) {
        for (long i = from; i <= to; i++) {
            chain.add(i, 1, data(i));
        }
    }

    @Test
    void theSameEntriesHaveTheSameHash() {
        AppliedEntryHashChain other = new AppliedEntryHashChain();
        fill(chain, 1, 100);
        fill(other, 1, 100);
        assertThat(other.end()).isEqualTo(chain.end());
        assertThat(other.at(50)).isEqualTo(chain.at(50)).isNotEqualTo(chain.at(51));
    }

    @Test
    void everyDifferenceShowsFromThereOn() {
        List<AppliedEntryHashChain> others = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            others.add(new AppliedEntryHashChain());
            fill(others.get(i), 1, 4);
        }
        others.get(0).add(5, 2, data(5));
        others.get(1).add(5, 1, data(6));
        others.get(2).add(5, 1, new byte[0]);
        others.get(3).addConfiguration(5, data(5));
        others.get(4).add(6, 1, data(5));
        fill(chain, 1, 100);
        for (AppliedEntryHashChain other : others) {
            fill(other, other.index() + 1, 100);
            assertThat(other.at(4)).isEqualTo(chain.at(4));
            for (long i = 6; i <= 100; i++) {
                assertThat(other.at(i)).as("at %d", i).isNotEqualTo(chain.at(i));
            }
        }
    }

    @Test
    void anIndexThatAddsNothingHasTheHashOfTheOneBefore() {
        chain.add(1, 1, data(1));
        chain.add(4, 1, data(4));
        assertThat(chain.at(0)).isNull();
        assertThat(chain.at(1)).isNotNull();
        assertThat(chain.at(3)).isEqualTo(new Point(0, 3, chain.at(1).hash()));
        assertThat(chain.at(4)).isEqualTo(chain.end());
        assertThat(chain.at(5)).isNull();
    }

    @Test
    void onlyWhatIsRecentIsKnownAndWhatIsWatched() {
        fill(chain, 1, 10);
        AppliedEntryHashChain other = new AppliedEntryHashChain();
        fill(other, 1, 50);
        chain.watch(50);
        fill(chain, 11, 50 + AppliedEntryHashChain.HISTORY_SIZE);
        assertThat(chain.at(51)).isNotNull();
        assertThat(chain.at(49)).isNull();
        assertThat(chain.at(50)).isEqualTo(other.end());
    }

    @Test
    void theHistoryLosesNothingWhileItGrows() {
        AppliedEntryHashChain growing = new AppliedEntryHashChain();
        growing.restore(new AppliedEntryHashChain.Point(0, 1_000, 7));
        List<AppliedEntryHashChain.Point> points = new ArrayList<>(List.of(growing.end()));
        for (long index = 1_001;
                index < 1_000 + AppliedEntryHashChain.HISTORY_SIZE;
                index += index == 1_100 ? 1_000 : 1) {
            growing.add(index, 1, new byte[] {1});
            points.add(growing.end());
        }

        points.forEach(point -> assertThat(growing.at(point.index())).isEqualTo(point));
    }

    @Test
    void aWatchedIndexWithoutACommandHasThePreviousHash() {
        fill(chain, 1, 10);
        Point ten = chain.end();
        chain.watch(12);
        chain.add(14, 1, data(14));
        fill(chain, 15, 14 + 2 * AppliedEntryHashChain.HISTORY_SIZE);
        assertThat(chain.at(12)).isEqualTo(new Point(0, 12, ten.hash()));
    }

    @Test
    void anIndexThatIsWatchedTooLateHasNoHash() {
        fill(chain, 1, AppliedEntryHashChain.HISTORY_SIZE + 100);
        chain.watch(50);
        fill(chain, AppliedEntryHashChain.HISTORY_SIZE + 101, AppliedEntryHashChain.HISTORY_SIZE + 200);
        assertThat(chain.at(50)).isNull();
    }

    @Test
    void aSnapshotCarriesItOn() {
        fill(chain, 1, 500);
        Point end = chain.end();
        AppliedEntryHashChain other = new AppliedEntryHashChain();
        fill(other, 1, 20);
        other.restore(end);
        assertThat(other.restores()).isEqualTo(1);
        assertThat(other.at(500)).isEqualTo(end);
        assertThat(other.at(20)).isNull();
        assertThat(other.at(499)).isNull();
        fill(chain, 501, 600);
        fill(other, 501, 600);
        assertThat(other.end()).isEqualTo(chain.end());
    }

    @Test
    void aChainThatBeganLaterIsTakenOverWhereTheTwoMeet() {
        AppliedEntryHashChain leaders = new AppliedEntryHashChain();
        leaders.restore(new Point(40, 40, 0));
        fill(leaders, 41, 60);
        chain.restore(new Point(30, 30, 0));
        fill(chain, 31, 50);
        chain.follow(leaders.end());
        fill(chain, 51, 60);
        assertThat(chain.origin()).isEqualTo(30);
        fill(chain, 61, 70);
        fill(leaders, 61, 70);
        assertThat(chain.end()).isEqualTo(leaders.end());
    }

    @Test
    void aChainThatHasGoneOnMeetsTheOtherLater() {
        fill(chain, 1, 50);
        chain.follow(new Point(40, 45, 7));
        fill(chain, 51, 60);
        assertThat(chain.origin()).isZero();
        chain.follow(new Point(40, 65, 7));
        fill(chain, 61, 65);
        assertThat(chain.origin()).isZero();
        chain.add(66, 1, data(66));
        assertThat(chain.origin()).isEqualTo(40);
    }

    @Test
    void aReplicaAddsCommandsOfEveryKindAndChangesOfTheConfiguration() {
        List<Point> ends = new ArrayList<>();
        ConfState before = ConfState.ofVoters(1L);
        for (int kind = 0; kind < 4; kind++) {
            ReplicatedState<String, Long> replica = new ReplicatedState<>(
                    new Journal(),
                    StateMachineSnapshotter.ofStreams(new Journal()),
                    Codec.utf8(),
                    Codec.int64(),
                    null,
                    null,
                    CoracleLogFormat.INSTANCE,
                    new EffectEntryApplier<>(new MemberConfiguration<>(new Journal(), Codec.utf8(), Codec.int64())));
            replica.configurationChanged(1, ConfChangeV2.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, 1)), before);
            ends.add(replica.hash().end());
            long other = kind == 0 ? 2 : 3;
            switch (kind) {
                case 0, 1 ->
                    replica.configurationChanged(
                            2,
                            ConfChangeV2.of(new ConfChangeSingle(ConfChangeType.ADD_LEARNER_NODE, other)),
                            new ConfState(List.of(1L), List.of(other), List.of(), List.of(), false));
                case 2 -> replica.apply(2, 1, new EntryEnvelope.ReserveId("x:1", 5).encode());
                default -> replica.apply(2, 1, EntryEnvelope.wrap(new byte[] {65}));
            }
            assertThat(replica.hash().index()).isEqualTo(2);
            ends.add(replica.hash().end());
        }
        assertThat(new HashSet<>(ends)).as("one of the beginning, and four").hasSize(5);
    }

    @Test
    void itIsReadWhileItIsWritten() throws Exception {
        AppliedEntryHashChain reference = new AppliedEntryHashChain();
        int last = 200_000;
        int[] hashes = new int[last + 1];
        for (int i = 1; i <= last; i++) {
            reference.add(i, 1, data(i));
            hashes[i] = reference.end().hash();
        }
        Thread writer = new Thread(() -> fill(chain, 1, last));
        writer.start();
        SplittableRandom random = new SplittableRandom(5);
        long found = 0;
        while (writer.isAlive() || found == 0) {
            long index = Math.max(1, chain.index() - random.nextInt(100));
            Point point = chain.at(index);
            if (point != null) {
                found++;
                assertThat(point.hash()).as("at %d", index).isEqualTo(hashes[(int) index]);
            }
        }
        writer.join();
    }

    /** The loop watches indexes while the applier goes on: what it finds must be the hash of just that index. */
    @Test
    void aWatchedIndexHasTheRightHashDuringConcurrentAdds() throws Exception {
        int count = 1_000_000;
        int[] hashes = new int[count + 1];
        AppliedEntryHashChain alone = new AppliedEntryHashChain();
        for (int i = 1; i <= count; i++) {
            alone.add(i, 1, new byte[] {(byte) i});
            hashes[i] = alone.end().hash();
        }
        AppliedEntryHashChain chain = new AppliedEntryHashChain();
        Thread applier = new Thread(() -> {
            for (int i = 1; i <= count; i++) {
                chain.add(i, 1, new byte[] {(byte) i});
            }
        });
        applier.start();
        while (applier.isAlive()) {
            long watched = chain.index() + 2;
            chain.watch(watched);
            while (chain.index() < watched && applier.isAlive()) {
                Thread.onSpinWait();
            }
            AppliedEntryHashChain.Point found = chain.at(watched);
            if (found != null) {
                assertThat(found.hash()).as("at %d", watched).isEqualTo(hashes[(int) watched]);
            }
        }
        applier.join();
    }
}
