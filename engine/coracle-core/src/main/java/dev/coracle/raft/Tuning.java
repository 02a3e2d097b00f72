package dev.coracle.raft;

/** The settings that can be changed while a server is running. Their initial values come from its configuration. */
final class Tuning {
    long priority;
    boolean checkQuorum;
    boolean groupCommit;
    boolean skipBroadcastCommit;
    boolean batchAppend;
    long maxUnpersistedApply;

    Tuning(RaftConfig config) {
        priority = config.priority;
        checkQuorum = config.checkQuorum;
        groupCommit = config.groupCommit;
        skipBroadcastCommit = config.skipBroadcastCommit;
        batchAppend = config.batchAppend;
        maxUnpersistedApply = config.maxUnpersistedApply;
    }
}
