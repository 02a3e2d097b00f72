package dev.coracle.entities.simulation;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;

/**
 * The only command. What it does is up to the {@link Rules} of its leader, and its result is the number of its run.
 *
 * @param id unique, except that a refund has that of its message, and a result that of its task
 * @param depth how many generations of timers and messages may follow
 * @param version earlier releases cannot decode it
 * @param bug not 0 if its message stops the recipient until that bug is fixed
 * @param text the recipient of that message, a call's request key, or padding
 */
record Step(long id, Kind kind, int depth, int version, int bug, String text)
        implements Account.Request, Command<Account, Long> {
    enum Kind {
        CALL,
        TIMER,
        MESSAGE,
        REFUND,
        /** The command that a task returns. */
        RESULT
    }

    Step {
        if (Rules.CURRENT.get() != null
                && version > Rules.CURRENT.get().release().version()) {
            throw new IllegalArgumentException("a later release has written it");
        }
    }

    @Override
    public Long run(Entity<Account> account) {
        return Rules.CURRENT.get().run(this, account);
    }

    static Step resultOf(long task) {
        return new Step(task, Kind.RESULT, 0, 0, 0, "");
    }

    Step as(Kind other) {
        return new Step(id, other, depth, version, bug, text);
    }

    /** Unique for a call without a request key. */
    String requestKey() {
        return bug == 0 && !text.isEmpty() ? text : toString();
    }

    /** Whether each run throws, so that an operator must discard it. */
    boolean isHopeless() {
        return id % 61 == 0 && bug == 0;
    }

    /** Returns a hash code that does not vary between runs of the simulation. */
    @Override
    public int hashCode() {
        return Long.hashCode(id);
    }

    @Override
    public String toString() {
        return kind + " " + id;
    }
}
