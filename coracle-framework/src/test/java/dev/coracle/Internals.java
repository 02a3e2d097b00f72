package dev.coracle;

/** Opens the API's package-private parts to the tests of internal packages. */
final class Internals {
    private Internals() {}

    static Engine<?, ?, ?> engine(Raft<?, ?, ?> raft) {
        return raft.engine();
    }

    static <C, R> ClientSession<C, R> session(CommandSender<C, R> commands, SessionWindow window) {
        return new ClientSession<>(commands, window);
    }
}
