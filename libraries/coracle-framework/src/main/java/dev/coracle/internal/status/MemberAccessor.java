package dev.coracle.internal.status;

import dev.coracle.Proposer;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Gives Coracle's other modules access to parts of a {@code Raft} member that are not public. Thread-safe. */
public final class MemberAccessor {
    private record Functions(Function<Proposer<?, ?>, List<String>> advice, Predicate<Proposer<?, ?>> insecure) {}

    private static volatile @Nullable Functions functions;

    private MemberAccessor() {}

    /**
     * Sets the functions that return a member's modifiable list of advice and its {@code insecure} setting. Called
     * once, by {@code Raft}.
     */
    public static void install(Function<Proposer<?, ?>, List<String>> advice, Predicate<Proposer<?, ?>> insecure) {
        functions = new Functions(advice, insecure);
    }

    /** Adds a sentence to the advice of a member or its host, and returns an action that removes it. */
    public static Runnable addAdvice(Proposer<?, ?> member, String text) {
        List<String> advice = Objects.requireNonNull(functions).advice().apply(member);
        advice.add(text);
        return () -> advice.remove(text);
    }

    /** Returns whether a member or its host may listen beyond loopback without mutual TLS. */
    public static boolean isInsecure(Proposer<?, ?> member) {
        return Objects.requireNonNull(functions).insecure().test(member);
    }
}
