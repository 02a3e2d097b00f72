package dev.coracle.lab.torture;

import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Helpers that wait for other processes by polling them. */
final class ProcessPoller {
    private static final int POLL_MILLIS = 50;

    private ProcessPoller() {}

    /** A condition to wait for. */
    @FunctionalInterface
    interface Condition {
        boolean holds() throws IOException, ShellException, InterruptedException;
    }

    /** A predicate that is evaluated by querying a member. */
    @FunctionalInterface
    interface Question {
        boolean isTrueOf(ClusterMemberProcess member) throws InterruptedException;
    }

    /** Checks whether a predicate is true of all members. Stops at the first member for which it is false. */
    static boolean all(List<ClusterMemberProcess> members, Question question) throws InterruptedException {
        for (ClusterMemberProcess member : members) {
            if (!question.isTrueOf(member)) {
                return false;
            }
        }
        return true;
    }

    /** Waits until a condition holds or the timeout expires, and returns whether the condition holds. */
    static boolean until(Duration timeout, Condition condition)
            throws IOException, ShellException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            Thread.sleep(POLL_MILLIS);
        }
        return true;
    }
}
