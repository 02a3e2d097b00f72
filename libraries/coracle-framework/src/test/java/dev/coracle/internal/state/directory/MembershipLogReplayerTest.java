package dev.coracle.internal.state.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.coracle.internal.state.machine.CoracleLogFormat;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MembershipLogReplayerTest {

    @ParameterizedTest
    @ValueSource(longs = {1, 3, 4, 5, 6})
    void anyMemberOfAJointConfigurationCanBecomeTheOnlyVoter(long survivor) {
        var joint = new ConfState(List.of(1L, 2L, 5L), List.of(6L), List.of(1L, 3L, 4L), List.of(4L), true);
        var codec = CoracleLogFormat.INSTANCE.changes();
        var members = new MembershipLogReplayer(
                new SnapshotMetadata(1, 1, joint), ConfState.EMPTY, codec, warning -> fail(warning));

        long index = 1;
        for (var change : members.changesToKeepOnly(survivor, Bytes.EMPTY)) {
            members.apply(new Entry(2, ++index, EntryType.CONF_CHANGE_V2, codec.encode(change)));
        }

        assertThat(members.state()).isEqualTo(ConfState.ofVoters(survivor));
    }
}
