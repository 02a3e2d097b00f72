package dev.coracle.transport.tcp.internal.support;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Recognizes and explains the errors that incompatible libraries cause. */
public final class LinkageErrors {
    /** Static, because the class path is the same for all transports. */
    private static volatile Function<Throwable, String> explanation = LinkageErrors::blameNetty;

    private static final AtomicBoolean CHECKED = new AtomicBoolean();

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

    /** Warns once if Netty's artifacts come from different lines. That breaks TLS, also the application's own. */
    static void warnIfNettyIsMixed() {
        if (CHECKED.compareAndSet(false, true)
                && ArtifactVersions.ofNetty().values().stream()
                                .map(version -> version.startsWith("4.1."))
                                .distinct()
                                .count()
                        > 1) {
            LoggerFactory.getLogger(TransportLogging.LOGGER_NAME)
                    .warn("the application mixes Netty 4.1 and 4.2, which breaks TLS: {}", nettyRemedy());
        }
    }

    private static String blameNetty(Throwable cause) {
        return "the application's Netty libraries do not work together: " + nettyRemedy() + ". The failure was "
                + cause;
    }

    private static String nettyRemedy() {
        return "it has " + ArtifactVersions.ofNetty()
                + ". Import io.netty:netty-bom first in the <dependencyManagement> of its pom";
    }
}
