package dev.coracle;

/** Shows tests in other packages the resources of a member. */
final class Engines {
    private Engines() {}

    static World.Worker worker(Raft<?, ?, ?> raft) {
        return Internals.engine(raft).resources().worker;
    }

    static DataDirectory directory(Raft<?, ?, ?> raft) {
        return Internals.engine(raft).resources().directory;
    }

    static Lifecycle lifecycle(Raft<?, ?, ?> raft) {
        return Internals.engine(raft).resources().lifecycle;
    }
}
