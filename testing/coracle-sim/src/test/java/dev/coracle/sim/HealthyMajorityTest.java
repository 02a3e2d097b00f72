package dev.coracle.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.Failure;
import dev.coracle.node.HeartbeatNotes;
import dev.coracle.node.NodeConfig;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A healthy majority serves, whatever the other nodes suffer; a fault of all nodes causes no elections. */
@Tag("slow")
class HealthyMajorityTest {
    enum Fault {
        APPLY_HANGS,
        DISK_FULL,
        DISK_HANGS;

        void hit(Nodes nodes, long id) {
            switch (this) {
                case APPLY_HANGS -> nodes.cluster.stallApplier(id, Nodes.FOREVER);
                case DISK_FULL -> nodes.cluster.log(id).setSpace(false);
                case DISK_HANGS -> nodes.cluster.stallDisk(id, Nodes.FOREVER);
            }
        }
    }

    private static NodeConfig.Builder priorityById(NodeConfig.Builder config) {
        return config.priority(config.build().id());
    }

    @ParameterizedTest
    @EnumSource
    void aLeaderHandsOverToAHealthyVoter(Fault fault) {
        for (Fault second : Fault.values()) {
            Nodes nodes = new Nodes(second.ordinal(), 5, HealthyMajorityTest::priorityById);
            fault.hit(nodes, nodes.first);
            second.hit(nodes, nodes.others.get(0));
            OutcomeRecordingCallback<Object> stuck = nodes.propose(nodes.first);

            nodes.writeWithin(10);

            assertThat(nodes.cluster.leader()).isIn(nodes.others.subList(1, 4));
            assertThat(nodes.await(stuck).isDone()).isFalse();
            assertThat(nodes.status(nodes.first).warnings()).hasSize(1);
            assertThat(nodes.status(nodes.first).unreadyReason().isEmpty()).isEqualTo(fault == Fault.DISK_FULL);
            assertThat(nodes.status(nodes.others.get(3)).unreadyReason()).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"APPLY_HANGS", "DISK_FULL"})
    void anUnhealthyVoterLeavesLeadershipToOthersDespiteItsPriority(Fault fault) {
        Nodes nodes = new Nodes(1, 3, HealthyMajorityTest::priorityById);
        long term = nodes.term();
        fault.hit(nodes, nodes.others.get(1));
        nodes.writeWithin(1);
        nodes.run(2);

        assertThat(nodes.transfer(nodes.others.get(1)).kind()).isEqualTo(Failure.Kind.REFUSED_TRANSFER);
        nodes.cluster.crash(nodes.first);
        nodes.writeWithin(4);

        assertThat(nodes.cluster.leader()).isEqualTo(nodes.others.get(0));
        assertThat(nodes.term()).isEqualTo(term + 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"APPLY_HANGS", "DISK_FULL"})
    void anUnhealthyVoterWithTheNewestLogLeadsAndHandsOver(Fault fault) {
        Nodes nodes = new Nodes(3);
        nodes.cluster.crash(nodes.others.get(0));
        fault.hit(nodes, nodes.others.get(1));
        nodes.writeWithin(1);
        nodes.run(2);
        nodes.cluster.crash(nodes.first);
        nodes.cluster.restart(nodes.others.get(0));

        nodes.writeWithin(10);

        assertThat(nodes.cluster.leader()).isEqualTo(nodes.others.get(0));
    }

    @Test
    void aLeaderWhoseQuorumRestsOnAHangingDiskHandsOver() {
        Nodes nodes = new Nodes(5);
        Fault.DISK_HANGS.hit(nodes, nodes.others.get(0));
        nodes.cluster.network().cutLink(nodes.others.get(1), nodes.first);
        nodes.cluster.network().cutLink(nodes.first, nodes.others.get(2));

        nodes.writeWithin(10);
    }

    @Test
    void aLeaderThatLosesVotersLongAfterItsLastCommitHandsOver() {
        Nodes nodes = new Nodes(5);
        nodes.others.subList(0, 3).forEach(id -> Fault.DISK_HANGS.hit(nodes, id));
        nodes.propose(nodes.first);
        nodes.run(5);
        for (long id : nodes.others.subList(1, 3)) {
            nodes.cluster.network().cutLink(id, nodes.first);
            nodes.cluster.stallDisk(id, 0);
        }

        nodes.writeWithin(10);
    }

    @ParameterizedTest
    @EnumSource(names = {"APPLY_HANGS", "DISK_FULL"})
    void aLeaderThatCannotReplaceItsSnapshotStepsDown(Fault fault) {
        Nodes nodes = new Nodes(1, 3, config -> config.catchUpEntries(0));
        nodes.cluster.crash(nodes.others.get(0));
        nodes.writeWithin(1);
        SnapshotMetadata lost = nodes.await(nodes.snapshot(nodes.first)).result();
        nodes.cluster.snapshots(nodes.first).purge(0, lost.id(), 0);
        nodes.cluster.snapshots(nodes.first).setFull(fault == Fault.DISK_FULL);
        fault.hit(nodes, nodes.first);
        nodes.cluster.restart(nodes.others.get(0));
        nodes.cluster.network().cutLink(nodes.first, nodes.others.get(1));

        nodes.writeWithin(10);
    }

    @Test
    void aLeaderWhoseQuorumRestsOnAVoterWithoutRoomForASnapshotHandsOver() {
        Nodes nodes = new Nodes(1, 5, config -> config.catchUpEntries(0));
        long full = nodes.others.get(0);
        nodes.cluster.crash(full);
        nodes.writeWithin(1);
        nodes.await(nodes.snapshot(nodes.first));
        nodes.cluster.snapshots(full).setFull(true);
        nodes.cluster.restart(full);
        nodes.others.subList(1, 3).forEach(id -> nodes.cluster.network().cutLink(nodes.first, id));

        nodes.writeWithin(10);
    }

    @Test
    void aSlowLeaderThatCommitsStaysWhileAVoterIsDown() {
        Nodes nodes = new Nodes(3);
        long term = nodes.term();
        nodes.cluster.ids().forEach(id -> nodes.cluster.stallApplier(id, 20 * Nodes.TIMEOUT));
        nodes.cluster.crash(nodes.others.get(0));

        nodes.writeWithin(25);

        assertThat(nodes.term()).isEqualTo(term);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 7, 12})
    void commandsThatAreSlowEverywhereCauseNoElection(int timeouts) {
        Nodes nodes = new Nodes(3);
        long term = nodes.term();
        for (int i = 0; i < 4; i++) {
            nodes.cluster.stallApplier(nodes.first, timeouts * Nodes.TIMEOUT + Nodes.TIMEOUT / 2);
            nodes.others.forEach(id -> nodes.cluster.stallApplier(id, timeouts * Nodes.TIMEOUT));
            assertThat(nodes.await(nodes.propose(nodes.first)).failure()).isNull();
        }
        assertThat(nodes.term()).isEqualTo(term);
    }

    @Test
    void disksThatAreFullEverywhereCauseNoElectionUntilOneHasRoom() {
        Nodes nodes = new Nodes(3);
        long term = nodes.term();
        nodes.cluster.ids().forEach(id -> Fault.DISK_FULL.hit(nodes, id));
        for (int i = 0; i < 20; i++) {
            nodes.run(1);
            assertThat(nodes.await(nodes.propose(nodes.first)).kind()).isEqualTo(Failure.Kind.NO_SPACE);
        }
        assertThat(nodes.term()).isEqualTo(term);

        nodes.cluster.log(nodes.others.get(1)).setSpace(true);
        nodes.writeWithin(6);
    }

    @Test
    void aJointConfigurationIsLeftAfterAnOfferThatNobodyTook() {
        Nodes nodes = new Nodes(3);
        nodes.cluster.ids().forEach(id -> nodes.cluster.stallApplier(id, 7 * Nodes.TIMEOUT / 2));
        ConfChangeV2 change = new ConfChangeV2(
                ConfChangeTransition.JOINT_IMPLICIT,
                List.of(new ConfChangeSingle(ConfChangeType.ADD_LEARNER_NODE, 4)),
                Bytes.EMPTY);
        nodes.cluster.node(nodes.first).changeConfiguration(change, nodes.deadline(), new OutcomeRecordingCallback<>());

        nodes.run(6);

        ConfState configuration = nodes.cluster.node(nodes.first).view().configuration();
        assertThat(configuration.learners()).containsExactly(4L);
        assertThat(configuration.isJoint()).isFalse();
    }

    @Test
    void aFollowerIsNotReadyWhileItAwaitsASnapshot() {
        HeartbeatNotes notes = new HeartbeatNotes() {
            private long commit;

            @Override
            public byte[] forFollower(long follower) {
                return null;
            }

            @Override
            public byte[] forLeader(long leader) {
                return null;
            }

            @Override
            public void received(long from, byte[] note) {
                commit = note[0];
            }

            @Override
            public long knownCommit() {
                return commit;
            }
        };
        Nodes nodes = new Nodes(1, 3, config -> config.catchUpEntries(0).heartbeatNotes(notes));
        long away = nodes.others.get(0);
        nodes.cluster.crash(away);
        nodes.writeWithin(1);
        long index = nodes.await(nodes.snapshot(nodes.first)).result().index();
        nodes.cluster.snapshots(away).setFull(true);
        nodes.cluster.restart(away);
        nodes.cluster.node(away).inbound().offerNote(0, nodes.first, new byte[] {(byte) index});

        for (int i = 0; i < 200; i++) {
            assertThat(nodes.status(away).unreadyReason()).isNotEmpty();
        }
        assertThat(nodes.status(away).unreadyReason()).contains("awaits them or a snapshot");
        nodes.cluster.snapshots(away).setFull(false);
        nodes.run(1);
        assertThat(nodes.status(away).unreadyReason()).isEmpty();
    }

    @Test
    void aTransferToTheLowestPriorityTakesOneElection() {
        Nodes nodes = new Nodes(1, 3, HealthyMajorityTest::priorityById);
        long term = nodes.term();

        assertThat(nodes.transfer(1).result()).isEqualTo(1);
        assertThat(nodes.term()).isEqualTo(term + 1);
    }

    @Test
    void aHighPriorityWithALongOutdatedLogBlocksNoElection() {
        Nodes nodes = new Nodes(1, 3, HealthyMajorityTest::priorityById);
        nodes.transfer(3);
        nodes.writeWithin(1);
        nodes.cluster.network().isolate(3);
        for (int i = 0; i < 50; i++) {
            nodes.propose(3);
        }
        nodes.writeWithin(10);
        nodes.cluster.crash(nodes.cluster.leader());
        nodes.run(1);
        nodes.cluster.network().heal();

        nodes.writeWithin(10);
    }
}
