package dev.coracle.scenarios.mutants;

import dev.coracle.testkit.Invariant;
import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs that are planted in the store. The rule of each is the invariant that must find it. */
final class StoreBugs {
    static final List<Mutant> ALL = List.of(
            bug(
                    "time is taken off a lease whatever its stamp is",
                    Invariant.ONE_VALID_HOLD,
                    "model/StoreCommandApplier.java",
                    "lease.stamp() != aging.stamp() || ",
                    ""),
            bug(
                    "a lease is valid from the answer to its renewal",
                    Invariant.ONE_VALID_HOLD,
                    "lock/LeaseKeeper.java",
                    "lease.confirm(renewal.sentNanos);",
                    "lease.confirm(scheduler.nanoTime());"),
            bug(
                    "a holder does not look for its keys",
                    Invariant.FREED_HOLDS_END,
                    "lock/LeaseKeeper.java",
                    "checks.tick();",
                    ""),
            bug(
                    "a process asks its own member although that is behind",
                    Invariant.STALLED_MEMBER_BLOCKS_NOBODY,
                    "member/LocalQueryRouter.java",
                    "setBehind(failed",
                    "setBehind(false"),
            bug(
                    "revisions do not jump in a restored cluster",
                    Invariant.TOKENS_RISE,
                    "model/StoreCommandApplier.java",
                    "Math.max(micros, state.revision() + 1)",
                    "state.revision() + 1"),
            bug(
                    "a new leader ends no lease for five seconds",
                    Invariant.LOCKS_BECOME_FREE,
                    "member/LeaseExpiryTracker.java",
                    "Math.min(note.ttlMillis, GRACE_MILLIS)",
                    "GRACE_MILLIS"),
            bug(
                    "an attempt that gives up leaves its key",
                    Invariant.LOCKS_BECOME_FREE,
                    "lock/LockAcquisition.java",
                    "(won, failure) -> withdrawUnlessWon()",
                    "(won, failure) -> current.set(null)"),
            bug(
                    "a writer waits only for writers",
                    Invariant.WRITERS_ARE_ALONE,
                    "lock/LockManager.java",
                    "new FifoLockGrantPolicy(writers, all)",
                    "new FifoLockGrantPolicy(writers, writers)"),
            bug(
                    "the first waiter takes a permit when none is left",
                    Invariant.PERMITS_SUFFICE,
                    "lock/SemaphoreGrantPolicy.java",
                    "long free = permits - countOf(result)",
                    "long free = permits + 1 - countOf(result)"),
            bug(
                    "a cancelled future gets its lock all the same",
                    Invariant.CANCELLING_FREES,
                    "lock/LockManager.java",
                    "() -> discard(acquisition, held)",
                    "() -> {}"),
            bug(
                    "a grant waits for a leader that was replaced",
                    Invariant.LOCKS_FOLLOW_THE_LEADER,
                    "lock/LeaseKeeper.java",
                    "requests.once(new Request.Grant(",
                    "requests.propose(new Request.Grant("),
            bug(
                    "a release waits for a leader that was replaced",
                    Invariant.LOCKS_FOLLOW_THE_LEADER,
                    "lock/LockQueueEntry.java",
                    "requests.once(new Request.Write(Op.all(",
                    "requests.propose(new Request.Write(Op.all("),
            bug(
                    "a leader accepts growth when a heap is full",
                    Invariant.STATE_FITS_HEAPS,
                    "member/HeapAdmissionGate.java",
                    "tightest.freeBytes(state) > 0",
                    "true"),
            bug(
                    "a cursor skips the revision that wakes it",
                    Invariant.WATCHES_COMPLETE,
                    "member/KeyChangeWaiters.java",
                    "endAll(range, next, event.revision() - 1)",
                    "endAll(range, next, event.revision())"),
            bug(
                    "a write is repeated without a session",
                    Invariant.LINEARIZABILITY,
                    "client/StoreRequestSender.java",
                    "call.proposeInSession(command)",
                    "cluster.propose(command, call.timeLeft().dividedBy(8).plusNanos(1))"
                            + ".exceptionallyCompose(failure -> cluster.propose(command, call.timeLeft()))"));

    private StoreBugs() {}

    private static Mutant bug(String name, Invariant broken, String file, String oldText, String newText) {
        return new Mutant(name, broken.name(), "store/internal/" + file, oldText, newText);
    }
}
