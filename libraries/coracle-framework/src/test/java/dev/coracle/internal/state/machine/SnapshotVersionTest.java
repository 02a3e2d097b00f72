package dev.coracle.internal.state.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.Journal;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.effects.EffectEntryApplier;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A snapshot of the first version is read, and the next one is written in the current version. */
@Timeout(60)
class SnapshotVersionTest {
    private static final int VERSION_OFFSET = 8;

    private static ReplicatedState<String, Long> replica() {
        Journal journal = new Journal();
        return new ReplicatedState<>(
                journal,
                StateMachineSnapshotter.ofStreams(journal),
                Codec.utf8(),
                Codec.int64(),
                null,
                null,
                CoracleLogFormat.INSTANCE,
                new EffectEntryApplier<>(new MemberConfiguration<>(journal, Codec.utf8(), Codec.int64())));
    }

    private static byte[] snapshot(ReplicatedState<String, Long> replica) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (dev.coracle.node.StateMachine.PinnedSnapshot pinned = replica.snapshot(SnapshotMetadata.EMPTY)) {
            pinned.writeTo(out);
        }
        return out.toByteArray();
    }

    private static int version(byte[] snapshot) {
        return ByteBuffer.wrap(snapshot).getInt(VERSION_OFFSET);
    }

    private static void restore(ReplicatedState<String, Long> replica, byte[] snapshot) throws IOException {
        replica.restore(new SnapshotMetadata(1, 1, ConfState.EMPTY), new ByteArrayInputStream(snapshot));
    }

    @Test
    void aSnapshotWithoutSessionsIsRestored() throws Exception {
        ReplicatedState<String, Long> replica = replica();
        byte[] table = replica.membership().table().encode();
        // Magic, version, length, member table, and the journal: a count and one line.
        byte[] older = ByteBuffer.allocate(VERSION_OFFSET + 4 + 4 + table.length + 4 + 3)
                .putLong(0x43_6f_72_61_53_6e_61_70L)
                .putInt(1)
                .putInt(table.length)
                .put(table)
                .putInt(1)
                .putShort((short) 1)
                .put((byte) 'a')
                .array();
        restore(replica, older);
        byte[] newer = snapshot(replica);
        assertThat(version(newer)).isEqualTo(2);
        assertThat(newer).endsWith(0, 0, 0, 1, 0, 1, 'a');
    }
}
