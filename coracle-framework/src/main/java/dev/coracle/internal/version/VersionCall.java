package dev.coracle.internal.version;

import dev.coracle.Caller;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.directory.ClusterFile.Founding;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.request.RequestTimer;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.settings.Version;
import dev.coracle.transport.grpc.CallException;
import java.time.Duration;
import java.util.Collection;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The {@link CallKind#VERSION} call, which asks a node for its version and can raise its {@link VersionFloor}. Both sides
 * ignore trailing bytes.
 */
public final class VersionCall {
    /** The number of attempts per call. The first two calls to a restarted node may use dead connections. */
    private static final int ATTEMPTS = 3;

    /**
     * A node's response to the version call, or a substitute if it did not respond.
     *
     * @param version the node's version, or {@link Version#NONE} if the node did not respond
     * @param problem why the node did not respond or could not raise its {@link VersionFloor}; empty on success
     * @param founding how the node bootstrapped the cluster; sent only by initial members
     */
    public record Answer(Version version, String problem, Founding founding) {
        private static final Answer LATE = silent("timed out");

        public Answer(Version version, String problem) {
            this(version, problem, Founding.NONE);
        }

        static Answer silent(String reason) {
            return new Answer(Version.NONE, "does not answer (" + reason + ")");
        }

        public byte[] encode() {
            ByteWriter out =
                    version.writeLevel(version.writeStated(new ByteWriter()).text(problem));
            if (founding.founders() > 0) {
                out.int32(founding.founders()).int32(founding.level());
            }
            return out.toByteArray();
        }

        public static Answer decode(byte[] bytes) throws MalformedException {
            ByteReader in = new ByteReader(bytes);
            Version stated = Version.read(in);
            String problem = in.text("problem");
            Version version = stated.readLevel(in);
            if (!version.covers(Version.RECORDED_EFFECTS) || !in.hasMore()) {
                return new Answer(version, problem);
            }
            int founders = in.int32("founders");
            return new Answer(
                    version,
                    problem,
                    in.hasMore() ? new Founding(founders, in.int32("founderLevel")) : Founding.of(founders));
        }

        boolean isOlderThan(Version needed) {
            return !version.isNone() && !version.covers(needed);
        }
    }

    private final Caller caller;
    private final RequestTimer timer;
    private final Timing timing;

    public VersionCall(Caller caller, RequestTimer timer, Timing timing) {
        this.caller = caller;
        this.timer = timer;
        this.timing = timing;
    }

    /**
     * Returns the timeout of one call. It is at most half the request timeout, which leaves time to report the
     * unresponsive nodes.
     */
    private long timeoutNanos() {
        return Math.min(GroupContacts.TIMEOUT.toNanos(), timing.requestNanos() / 2 + 1);
    }

    /**
     * Requests a node's version, and raises the node's minimum version to {@code floor} unless that is
     * {@link Version#NONE}. The future never fails.
     */
    CompletableFuture<Answer> ask(long id, @Nullable String address, Version floor) {
        if (address == null) {
            return CompletableFuture.completedFuture(Answer.silent("its address is unknown"));
        }
        byte[] request = floor.write(new ByteWriter().int64(id)).toByteArray();
        CompletableFuture<Answer> answer = send(address, CallKind.VERSION, request, ATTEMPTS)
                .thenApply(Calls.decoding(address, Answer::decode))
                .exceptionallyCompose(error -> Calls.isUnknownKind(CallKind.VERSION, Calls.text(error))
                        ? askReleased(address)
                        : CompletableFuture.completedFuture(Answer.silent(Calls.text(error))));
        timer.schedule(() -> answer.complete(Answer.LATE), timeoutNanos());
        return answer;
    }

    /**
     * Determines whether a node that does not support the version call runs format level 1 or 2. Only level 2 knows
     * {@code IDENTIFY_JOINER}, although it refuses that call unless it is joining.
     */
    private CompletableFuture<Answer> askReleased(String address) {
        return send(address, CallKind.IDENTIFY_JOINER, new byte[0], ATTEMPTS).handle((reply, error) -> {
            if (error != null && !Calls.is(CallException.Kind.REFUSED, error)) {
                return Answer.silent(Calls.text(error));
            }
            boolean first = error != null && Calls.isUnknownKind(CallKind.IDENTIFY_JOINER, Calls.text(error));
            return new Answer(new Version(first ? Version.FIRST_LEVEL : Version.SECOND_LEVEL, 0), "");
        });
    }

    private CompletableFuture<byte[]> send(String address, CallKind kind, byte[] request, int attempts) {
        return Calls.send(caller, 0, address, kind, request, Duration.ofNanos(timeoutNanos()))
                .exceptionallyCompose(error -> attempts > 1 && Calls.is(CallException.Kind.UNREACHABLE, error)
                        ? send(address, kind, request, attempts - 1)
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
        SortedMap<Long, CompletableFuture<Answer>> calls = Ids.byId();
        ids.forEach(id -> calls.put(id, ask.apply(id)));
        CompletableFuture<Void> all = CompletableFuture.allOf(calls.values().toArray(CompletableFuture[]::new));
        timer.schedule(
                () -> all.complete(null), Math.max(0, Math.min(timeoutNanos(), deadlineNanos - timing.nanoTime())));
        var unused = all.thenRun(() -> {
            SortedMap<Long, Answer> answers = Ids.byId();
            calls.forEach((id, call) -> answers.put(id, call.getNow(Answer.LATE)));
            next.accept(answers);
        });
    }

    /**
     * Returns a message that lists the nodes that are too old or have reported a problem, or an empty string if there
     * are none.
     */
    static String obstacles(SortedMap<Long, Answer> answers, Version needed) {
        StringJoiner text = new StringJoiner(", ");
        answers.forEach((id, answer) -> {
            if (!answer.problem.isEmpty()) {
                text.add(Ids.nameOf(id) + " " + answer.problem);
            } else if (!answer.version.covers(needed)) {
                text.add(Ids.nameOf(id) + " has " + answer.version.shortOf(needed));
            }
        });
        return text.toString();
    }
}
