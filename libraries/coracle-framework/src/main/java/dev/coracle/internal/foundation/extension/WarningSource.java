package dev.coracle.internal.foundation.extension;

import dev.coracle.MemberReport;
import dev.coracle.RaftStatus;
import dev.coracle.StateMachine;
import dev.coracle.Usage;
import java.util.List;

/**
 * An optional interface through which a {@link StateMachine} reports warnings to operators. The warnings appear in the
 * member's {@link RaftStatus#warnings}, in {@code coracle cluster status} and on the status page. They do not affect
 * readiness.
 */
public interface WarningSource {
    /**
     * Returns the current problems that an operator should look at, one sentence each. This method is called
     * concurrently with {@code apply}, on the member's Raft thread, so it must be thread-safe and must not block.
     */
    List<String> warnings();

    /**
     * Returns the state's size and limits, which appear in {@link MemberReport#usage} and in
     * {@code coracle cluster status}. This method is called concurrently with {@code apply}, so it must be thread-safe
     * and must not block.
     */
    default List<Usage> usage() {
        return List.of();
    }
}
