package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Failure;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a request for a snapshot is answered with, and what becomes of a snapshot that cannot be read. */
class SnapshotRequestsTest {
    private final Nodes nodes = new Nodes(1, 3, config -> config.catchUpEntries(0));
    private final SimCluster cluster = nodes.cluster;

    @Test
    void eachSnapshotCoversWhatWasCommittedAtItsRequest() {
        List<Long> commits = new ArrayList<>();
        List<OutcomeRecordingCallback<SnapshotMetadata>> answers = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            nodes.propose(nodes.first);
            long id = 1 + i % 3;
            commits.add(cluster.node(id).view().commit());
            answers.add(nodes.snapshot(id));
            cluster.step();
        }
        for (int i = 0; i < answers.size(); i++) {
            assertThat(nodes.await(answers.get(i)).result().index()).isGreaterThanOrEqualTo(commits.get(i));
        }
    }

    @Test
    void aLeadersSnapshotAnswersOnlyWhenItIsRecorded() {
        long follower = nodes.others.get(0);
        cluster.network().isolate(follower);
        cluster.stallApplier(follower, Nodes.FOREVER);
        OutcomeRecordingCallback<SnapshotMetadata> own = nodes.snapshot(follower);
        nodes.writeWithin(1);
        cluster.node(nodes.first).inbound().unreachable(0, follower);
        SnapshotMetadata leaders = nodes.await(nodes.snapshot(nodes.first)).result();
        cluster.stallDisk(follower, Nodes.FOREVER);
        cluster.network().heal();
        nodes.run(1);
        cluster.stallApplier(follower, 0);
        nodes.run(1);
        assertThat(own.hasEnded()).isFalse();

        cluster.stallDisk(follower, 0);

        assertThat(nodes.await(own).result()).isEqualTo(leaders);
    }

    private SnapshotMetadata takeAndLose() {
        SnapshotMetadata lost = nodes.await(nodes.snapshot(nodes.first)).result();
        cluster.snapshots(nodes.first).purge(0, lost.id(), 0);
        return lost;
    }

    @Test
    void aRequestReplacesALostSnapshotAsSoonAsThereIsRoom() {
        SnapshotMetadata lost = takeAndLose();
        cluster.snapshots(nodes.first).setFull(true);
        assertThat(nodes.await(nodes.snapshot(nodes.first)).kind()).isEqualTo(Failure.Kind.SNAPSHOT_FAILED);
        cluster.snapshots(nodes.first).setFull(false);

        assertThat(nodes.await(nodes.snapshot(nodes.first)).result()).isEqualTo(lost);
        assertThat(cluster.snapshots(nodes.first).list(0)).containsExactly(lost.id());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFailedTransferReplacesALostSnapshot(boolean idle) {
        long away = nodes.others.get(0);
        cluster.crash(away);
        nodes.writeWithin(1);
        SnapshotMetadata lost = takeAndLose();
        if (!idle) {
            nodes.writeWithin(1);
        }

        cluster.restart(away);
        nodes.run(3);

        assertThat(cluster.node(away).view().applied()).isGreaterThanOrEqualTo(lost.index());
    }
}
