package dev.coracle.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.api.Test;

class SnapshotDataTest {
    private static final SnapshotMetadata METADATA = new SnapshotMetadata(100, 2, ConfState.ofVoters(1L));

    @Test
    void dataThatIsStoredSeparatelyIsNotMistakenForAnEmptyState() {
        assertThat(Snapshot.of(METADATA).hasData()).isFalse();
        assertThatIllegalStateException()
                .isThrownBy(Snapshot.of(METADATA)::data)
                .withMessageContaining("SnapshotStore.open");
    }

    @Test
    void anEmptyStateIsData() {
        assertThat(new Snapshot(METADATA, Bytes.of()).data()).isEqualTo(Bytes.EMPTY);
        assertThat(Snapshot.EMPTY.data()).isEqualTo(Bytes.EMPTY);
    }
}
