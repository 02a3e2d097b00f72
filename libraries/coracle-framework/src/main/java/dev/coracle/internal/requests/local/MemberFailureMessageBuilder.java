package dev.coracle.internal.requests.local;

import dev.coracle.DiskStateMachine;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.settings.LogEntryToSkip;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.internal.state.machine.RunningCommandTracker;
import dev.coracle.internal.state.machine.SnapshotStubGuard;
import dev.coracle.internal.state.machine.StateDivergedException;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.LogText;
import dev.coracle.raft.Check;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds the error message that tells an operator why a member has stopped and what to do about it. */
public final class MemberFailureMessageBuilder {
    private static final String GUIDE = "Read docs/guide/state-machine-bugs.md in Coracle's documentation";

    static final String OUT_OF_MEMORY =
            "the process has run out of memory. No acknowledged write is lost. Stop the process, since"
                    + " other parts of it may have failed as well, and give it more memory, or smaller commands and limits";

    /** Limits the search in a chain of causes, which could contain a cycle. */
    private static final int MAX_CAUSES = 10;

    private MemberFailureMessageBuilder() {}

    static String of(Throwable cause) {
        if (cause instanceof StorageException
                || cause instanceof StateDivergedException
                || cause instanceof SnapshotStubGuard.StubException
                || cause instanceof EffectStateHandler.MismatchException) {
            return String.valueOf(cause.getMessage());
        }
        if (cause instanceof OutOfMemoryError) {
            return OUT_OF_MEMORY + " (" + cause.getMessage() + ")";
        }
        if (cause instanceof Check.LostEntriesException lost) {
            return lost.isLeadersLoss()
                    ? "the leader has lost entries that were acknowledged: " + lost.getMessage()
                            + ". Its directory, and those of a majority, were restored from older copies or lost synced"
                            + " writes. This member's directory may be the only one that has them: KEEP IT, and copy it"
                            + " before anything else. `coracle cluster recover` starts a new cluster from its data; for a"
                            + " host, run `coracle cluster backup --from DIR` and restore that"
                    : "this member has lost entries that it had acknowledged: " + lost.getMessage()
                            + ". Its directory was restored from an older copy, or its disk lost synced writes. It must"
                            + " not take part any more, because other members rely on the lost entries: move the directory"
                            + " aside, remove the member, and let it join again with an empty one";
        }
        return "an invariant is broken, or the state machine failed: " + ApplicationCodeInvoker.describe(cause)
                + ". No acknowledged write is lost; find the cause before the member is started again,"
                + " because it will read the same log. " + GUIDE;
    }

    /**
     * Returns whether a failure is temporary, such as running out of file descriptors. The message is inspected because
     * Java does not expose error numbers.
     */
    public static boolean isTemporary(@Nullable Throwable failure) {
        return causesOf(failure)
                .anyMatch(cause -> (cause instanceof StorageException storage && storage.isTemporary())
                        || (cause instanceof IOException
                                && String.valueOf(cause.getMessage()).contains("Too many open files")));
    }

    private static Stream<Throwable> causesOf(@Nullable Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    }

    /** Returns the advice for a state machine that could not access its files while applying a command. */
    public static String ofDisk(RunningCommandTracker.Failed command) {
        return "the state machine could not use its files at entry " + command.index() + ": "
                + ApplicationCodeInvoker.describe(command.thrown())
                + ". A restart applies this entry again. It must not be skipped, since other members may have applied it";
    }

    /**
     * Returns the advice to the operator about a command that threw an exception.
     *
     * @param skipSetting the name of the {@code skipEntry} setting to show in the advice
     */
    public static String of(RunningCommandTracker.Failed command, long clusterId, String skipSetting) {
        Class<?> type = command.type();
        Throwable thrown = command.thrown();
        LogEntryToSkip entry = new LogEntryToSkip(clusterId, command.index());
        if (thrown instanceof DiskStateMachine.StorageFailedException) {
            return ofDisk(command);
        }
        // A parser may throw an UncheckedIOException too, and any message may quote the command.
        Optional<String> diskError = causesOf(thrown)
                .map(ApplicationCodeInvoker::describe)
                .filter(LogText::saysDiskIsFull)
                .findFirst()
                .or(() -> Optional.of(ApplicationCodeInvoker.describe(thrown))
                        .filter(text -> thrown instanceof UncheckedIOException));
        if (type != null && diskError.isPresent()) {
            return "the state machine had an I/O error at entry " + command.index() + ": " + diskError.get()
                    + ". Check whether the disk is full or has failed, and restart the member. No acknowledged write is"
                    + " lost. The command is the cause only if every member fails at the entry \"" + entry
                    + "\" with a healthy disk. " + GUIDE;
        }
        return "the state machine failed at entry " + command.index()
                + (type == null ? ", a command of unknown type: " : ", a command of type " + type.getTypeName() + ": ")
                + ApplicationCodeInvoker.describe(thrown)
                + ". No acknowledged write is lost, but a restart applies this entry again. Deploy a fixed version; or, if"
                + " no member has applied the entry and the service cannot wait, start every member with " + skipSetting
                + " set to \"" + entry + "\". " + GUIDE;
    }
}
