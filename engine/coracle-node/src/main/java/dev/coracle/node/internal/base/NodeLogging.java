package dev.coracle.node.internal.base;

/** The logger name that the node's classes share. */
public final class NodeLogging {
    /**
     * The logger's name. Applications use it in their logging configuration, so it must stay the same when internal
     * classes are renamed.
     */
    public static final String NAME = "dev.coracle.node.RaftNode";

    private NodeLogging() {}
}
