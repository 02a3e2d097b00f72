package dev.coracle;

import java.util.List;

/**
 * A {@link StateMachine} that has something to tell operators. Its warnings are among the member's {@link
 * RaftStatus#warnings}, and so in {@code coracle cluster status} and on the status page. They do not affect readiness.
 */
public interface WarningSource {
    /**
     * What an operator should look at now, a sentence each. Called by another thread than the applier's, while commands are
     * applied. The member's consensus waits meanwhile, so it must not block.
     */
    List<String> warnings();

    /**
     * The state's size against its limits, for the member's {@link MemberReport#usage} and so for {@code coracle cluster
     * status}. Like {@link #warnings}, it is called by another thread and must not block.
     */
    default List<Usage> usage() {
        return List.of();
    }
}
