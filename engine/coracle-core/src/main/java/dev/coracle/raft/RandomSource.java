package dev.coracle.raft;

/** The source of randomness for election timeouts. The caller supplies it, so that the core is deterministic. */
@FunctionalInterface
public interface RandomSource {
    /** Returns a random number from 0 (inclusive) to {@code bound} (exclusive). */
    int next(int bound);
}
