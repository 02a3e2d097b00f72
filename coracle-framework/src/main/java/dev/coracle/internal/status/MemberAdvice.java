package dev.coracle.internal.status;

import dev.coracle.Proposer;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Lets Coracle's other modules add advice for operators to a member's status. Thread-safe. */
public final class MemberAdvice {
    private static volatile @Nullable Function<Proposer<?, ?>, List<String>> accessor;

    private MemberAdvice() {}

    /** Sets the function that returns a member's modifiable list of advice. Called once, by {@code Raft}. */
    public static void setAccessor(Function<Proposer<?, ?>, List<String>> value) {
        accessor = value;
    }

    /** Adds a sentence to the advice of a {@code Raft} member or its host, and returns an action that removes it. */
    public static Runnable add(Proposer<?, ?> member, String text) {
        List<String> advice = Objects.requireNonNull(accessor).apply(member);
        advice.add(text);
        return () -> advice.remove(text);
    }
}
