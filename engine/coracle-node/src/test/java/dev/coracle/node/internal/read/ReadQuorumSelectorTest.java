package dev.coracle.node.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.internal.base.NodeState;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ReadQuorumSelectorTest {
    private final NodeState state = new NodeState(HardState.EMPTY, 0, members(List.of()));
    private final ReadQuorumSelector quorum = new ReadQuorumSelector(1, state);

    private static ConfState members(List<Long> outgoing) {
        return new ConfState(List.of(1L, 2L, 3L, 4L, 5L), List.of(6L), outgoing, List.of(), false);
    }

    private List<Long> asked(boolean onlyQuorum) {
        quorum.askOnlyQuorum(onlyQuorum);
        return LongStream.rangeClosed(2, 6)
                .filter(to -> quorum.maybeSend(new Message.Heartbeat(1, to, 1, 0, Bytes.EMPTY)))
                .boxed()
                .toList();
    }

    private void answer(long... peers) {
        for (long peer : peers) {
            quorum.received(new Message.HeartbeatReply(peer, 1, 1, Bytes.EMPTY, 0));
        }
    }

    @Test
    void theFirstVotersToAnswerAreAskedUntilTheNextPeriodicHeartbeat() {
        assertThat(asked(true)).hasSize(5);
        answer(6, 4, 4);
        assertThat(asked(true)).as("a learner and one voter").hasSize(5);
        answer(2, 3);
        assertThat(asked(true)).containsExactly(2L, 4L);
        assertThat(asked(false)).hasSize(5);
        answer(5, 3);
        assertThat(asked(true)).containsExactly(3L, 5L);
    }

    @Test
    void aJointConfigurationAsksAll() {
        asked(false);
        answer(2, 3);
        state.setConfiguration(members(List.of(1L, 4L, 5L)));
        assertThat(asked(true)).hasSize(5);
        answer(2, 3);
        assertThat(asked(true)).hasSize(5);
    }
}
