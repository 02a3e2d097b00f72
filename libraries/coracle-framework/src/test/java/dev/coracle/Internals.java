package dev.coracle;

import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.requests.command.CommandSender;
import dev.coracle.internal.requests.command.SessionSequenceWindow;

/** Opens the API's package-private parts to the tests of internal packages. */
public final class Internals {
    private Internals() {}

    public static RaftMemberComponents<?, ?, ?> engine(Raft<?, ?, ?> raft) {
        return raft.engine();
    }

    public static <C, R> ClientSession<C, R> session(CommandSender<C, R> commands, SessionSequenceWindow window) {
        return new ClientSession<>(commands, window);
    }
}
