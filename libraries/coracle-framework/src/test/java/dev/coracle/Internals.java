package dev.coracle;

import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.internal.requests.command.SessionSequenceWindow;
import dev.coracle.testsupport.Await;

/** Opens the API's package-private parts to the tests of internal packages. */
public final class Internals {
    private Internals() {}

    public static RaftMemberComponents<?, ?, ?> engine(Raft<?, ?, ?> raft) {
        return raft.engine();
    }

    public static <C, R> ClientSession<C, R> session(CommandSender<C, R> commands, SessionSequenceWindow window) {
        return new ClientSession<>(commands, window);
    }

    /** Waits until a member has applied the record of the outcomes of all its commands, after which no entry follows. */
    public static void awaitRecordedOutcomes(Raft<?, ?, ?> raft) {
        var outcomes = engine(raft).replica().outcomes();
        Await.until(
                "the outcomes are recorded",
                () -> outcomes.lastUnrecorded() == 0
                        && !outcomes.awaitsRecord(Long.MAX_VALUE, raft.status().term()));
    }
}
