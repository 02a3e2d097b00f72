package dev.coracle.transport.tcp.internal.support;

import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Recognizes and explains the errors that incompatible libraries cause. */
public final class LinkageErrors {
    /** Static, because the class path is the same for all transports. */
    private static volatile Function<Throwable, String> explanation = LinkageErrors::blameNetty;

    private LinkageErrors() {}

    /** Replaces the explanation, once the process also uses gRPC. */
    public static void explainWith(Function<Throwable, String> newExplanation) {
        explanation = newExplanation;
    }

    /** Returns the first {@link LinkageError} among a failure and its causes. */
    public static @Nullable Throwable in(@Nullable Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .filter(LinkageError.class::isInstance)
                .findFirst()
                .orElse(null);
    }

    /** Adds the libraries' versions and the remedy to a failure. */
    public static IllegalStateException explain(Throwable failure) {
        Throwable cause = Objects.requireNonNullElse(in(failure), failure);
        return new IllegalStateException(explanation.apply(cause), cause);
    }

    private static String blameNetty(Throwable cause) {
        return "the application's Netty libraries do not work together: it has " + ArtifactVersions.ofNetty()
                + ". Import io.netty:netty-bom first in the <dependencyManagement> of its pom. The failure was "
                + cause;
    }
}
