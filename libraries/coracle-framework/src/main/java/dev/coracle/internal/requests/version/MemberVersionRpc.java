package dev.coracle.internal.requests.version;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.transport.tcp.CallException;
import java.time.Duration;
import java.util.Collection;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Asks a node for its version. The call can also raise the minimum version in the node's
 * {@link DataDirectoryDowngradeGuard}. Both sides ignore trailing bytes.
 */
public final class MemberVersionRpc {
    public static final Rpc<Request, Answer> RPC = Rpc.of(
            50,
            Role.MEMBER,
            Purpose.OPERATION,
            new WireFormat<>(
                    (request, out) -> request.floor.write(out.int64(request.id)),
                    in -> new Request(in.int64("id"), CompatibilityVersion.read(in))),
            new WireFormat<>(Answer::write, Answer::read));

    /** The receiver's ID, and the minimum version that it should record. */
    public record Request(long id, CompatibilityVersion floor) {}

    /**
     * The number of attempts per call. Three are needed because the first two calls to a restarted node may each use a
     * dead connection.
     */
    private static final int ATTEMPTS = 3;

    /**
     * A node's response to a request for its version. If the node did not respond, the caller creates an instance that
     * says so.
     *
     * @param version the node's version, or {@link CompatibilityVersion#NONE} if the node did not respond
     * @param problem why the node did not respond or could not raise its {@link DataDirectoryDowngradeGuard}; empty on
     *     success
     * @param rollbackMillis the remainder of the node's {@link RollbackWindow}; 0 if the node is below level 11
     */
    public record Answer(CompatibilityVersion version, String problem, long rollbackMillis) {
        private static final Answer LATE = silent("timed out");

        public Answer(CompatibilityVersion version, String problem) {
            this(version, problem, 0);
        }

        static Answer silent(String reason) {
            return new Answer(CompatibilityVersion.NONE, "does not answer (" + reason + ")");
        }

        private void write(ByteWriter out) {
            version.writeLevel(version.writeStated(out).text(problem));
            if (version.covers(CompatibilityVersion.LEVEL_11)) {
                out.int64(rollbackMillis);
            }
        }

        private static Answer read(ByteReader in) throws MalformedException {
            CompatibilityVersion stated = CompatibilityVersion.read(in);
            String problem = in.text("problem");
            CompatibilityVersion version = stated.readLevel(in);
            return new Answer(
                    version, problem, version.covers(CompatibilityVersion.LEVEL_11) ? in.int64("rollbackMillis") : 0);
        }

        boolean isOlderThan(CompatibilityVersion needed) {
            return !version.isNone() && !version.covers(needed);
        }
    }

    private final Caller caller;
    private final RetryAndDeadlineScheduler timer;
    private final MemberTiming timing;

    public MemberVersionRpc(Caller caller, RetryAndDeadlineScheduler timer, MemberTiming timing) {
        this.caller = caller;
        this.timer = timer;
        this.timing = timing;
    }

    /**
     * Returns the timeout for asking one node for its version. It is at most half the request timeout, so that the
     * request that triggered the call has time left to fail with an error that names the unresponsive nodes.
     */
    private long timeoutNanos() {
        return Math.min(GroupAddressBook.TIMEOUT.toNanos(), timing.requestNanos() / 2 + 1);
    }

    /**
     * Requests a node's version, and raises the node's minimum version to {@code floor} unless that is
     * {@link CompatibilityVersion#NONE}. The future never fails.
     */
    CompletableFuture<Answer> ask(long id, @Nullable String address, CompatibilityVersion floor) {
        if (address == null) {
            return CompletableFuture.completedFuture(Answer.silent("its address is unknown"));
        }
        CompletableFuture<Answer> answer = send(address, new Request(id, floor), ATTEMPTS)
                .exceptionally(error -> Answer.silent(RpcClientUtils.text(error)));
        timer.schedule(() -> answer.complete(Answer.LATE), timeoutNanos());
        return answer;
    }

    private CompletableFuture<Answer> send(String address, Request request, int attempts) {
        return RPC.call(caller, 0, address, request, Duration.ofNanos(timeoutNanos()))
                .exceptionallyCompose(error -> attempts > 1 && RpcClientUtils.is(CallException.Kind.UNREACHABLE, error)
                        ? send(address, request, attempts - 1)
                        : CompletableFuture.failedFuture(error));
    }

    /**
     * Asks the given nodes, and passes their responses to {@code next} by ID. A node that has not responded by the
     * timeout or the deadline is reported as unresponsive.
     */
    void collect(
            Collection<Long> ids,
            LongFunction<CompletableFuture<Answer>> ask,
            long deadlineNanos,
            Consumer<SortedMap<Long, Answer>> next) {
        SortedMap<Long, CompletableFuture<Answer>> calls = MemberIds.byId();
        ids.forEach(id -> calls.put(id, ask.apply(id)));
        CompletableFuture<Void> all = CompletableFuture.allOf(calls.values().toArray(CompletableFuture[]::new));
        timer.schedule(
                () -> all.complete(null), Math.max(0, Math.min(timeoutNanos(), deadlineNanos - timing.nanoTime())));
        var unused = all.thenRun(() -> {
            SortedMap<Long, Answer> answers = MemberIds.byId();
            calls.forEach((id, call) -> answers.put(id, call.getNow(Answer.LATE)));
            next.accept(answers);
        });
    }

    /**
     * Returns a message that lists the nodes that run a version below the required one or have reported a problem, or
     * an empty string if there are none.
     */
    static String obstacles(SortedMap<Long, Answer> answers, CompatibilityVersion needed) {
        StringJoiner text = new StringJoiner(", ");
        answers.forEach((id, answer) -> {
            if (!answer.problem.isEmpty()) {
                text.add(MemberIds.nameOf(id) + " " + answer.problem);
            } else if (!answer.version.covers(needed)) {
                text.add(MemberIds.nameOf(id) + " has " + answer.version.shortOf(needed));
            }
        });
        return text.toString();
    }
}
