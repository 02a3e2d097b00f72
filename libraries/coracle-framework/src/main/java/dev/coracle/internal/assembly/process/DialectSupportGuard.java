package dev.coracle.internal.assembly.process;

import dev.coracle.StartException;
import dev.coracle.codec.Dialect;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;

/** Refuses to start a member in raftify's dialect if the application lacks the module for it. */
final class DialectSupportGuard {
    private DialectSupportGuard() {}

    /** Checks the dialect that {@code owner}, a directory or a cluster, is known to have. */
    static void require(Dialect dialect, String owner) throws StartException {
        if (dialect == Dialect.RAFT_RS && GrpcSupport.INSTALLED.isEmpty()) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    owner + " has raftify's dialect. That " + GrpcSupport.NEEDS_MODULE);
        }
    }

    /** Returns a sentence for the error of a join that no member has responded to, or an empty string. */
    static String hint() {
        return GrpcSupport.INSTALLED.isPresent()
                ? ""
                : ". If they run raftify, joining them " + GrpcSupport.NEEDS_MODULE;
    }
}
