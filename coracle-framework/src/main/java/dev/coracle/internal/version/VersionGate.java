package dev.coracle.internal.version;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Refusal;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.settings.Version;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a command pass only if every member can apply it. Each member or client that handles a command checks it, because
 * an older leader does not know what a newer command needs. Thread-safe.
 */
public final class VersionGate {
    private final Route route;
    private final RequireVersionTask.Leader leader;
    private final LongSupplier clusterId;
    private final @Nullable GroupVersions members;

    /** A requirement that a leader has confirmed. It never falls, but a restored cluster may have a lower one. */
    private record Confirmed(long clusterId, Version version) {}

    private volatile Confirmed confirmed = new Confirmed(0, Version.NONE);

    private VersionGate(
            Route route, RequireVersionTask.Leader leader, LongSupplier clusterId, @Nullable GroupVersions members) {
        this.route = route;
        this.leader = leader;
        this.clusterId = clusterId;
        this.members = members;
    }

    public static VersionGate ofMember(Route route, RequireVersionTask.Leader raise, GroupVersions members) {
        return new VersionGate(route, raise, () -> 0, members);
    }

    public static VersionGate ofClient(Route route, LongSupplier clusterId) {
        return new VersionGate(route, RequireVersionTask.OF_CLIENT, clusterId, null);
    }

    /** Decodes the request of another process's gate. */
    public RequireVersionTask readTask(ByteReader in) throws MalformedException {
        return RequireVersionTask.read(in, leader);
    }

    /** What the cluster is known to require. A leader may have confirmed more than a member has applied. */
    public Version required() {
        return members == null ? confirmed.version : members.required().max(confirmed.version);
    }

    /** Runs {@code send}, or fails {@code reply} with a certain outcome. Does not block. */
    public void pass(Version needed, long deadlineNanos, Reply<?> reply, Runnable send) {
        Confirmed known = confirmed;
        long cluster = clusterId.getAsLong();
        if (needed.isNone()
                || (known.clusterId == cluster && known.version.covers(needed))
                || (members != null && members.required().covers(needed))) {
            send.run();
        } else if (members != null && needed.level() < Version.STATED_LEVEL) {
            members.unlessAnyIsOlder(needed, deadlineNanos, reply, send);
        } else {
            Reply<Done> required = Replies.of(
                    done -> {
                        confirm(cluster, needed);
                        send.run();
                    },
                    failure -> reply.failed(forCommand(needed, failure)));
            new Attempt<>(route, new RequireVersionTask(needed, leader), deadlineNanos, required).begin();
        }
    }

    private synchronized void confirm(long cluster, Version version) {
        confirmed = new Confirmed(cluster, confirmed.clusterId == cluster ? confirmed.version.max(version) : version);
    }

    /** The command was not sent, whatever became of the requirement. */
    private static Failure forCommand(Version needed, Failure failure) {
        if (Calls.isUnknownKind(CallKind.REQUIRE_VERSION, failure.text())) {
            return refusal(
                    needed,
                    "the leader, " + Ids.nameOf(failure.leader())
                            + ", or the member that forwards to it runs an older Coracle");
        }
        boolean blamesMachine =
                Refusal.MACHINE_ON_HEAP.isIn(failure.text()) || Refusal.MACHINE_ON_DISK.isIn(failure.text());
        if (needed.isFlagged() && !needed.onDisk() && blamesMachine) {
            return refusal(needed, "the leader runs an older Coracle");
        }
        return failure.certainty() == Failure.Certainty.UNKNOWN
                ? refusal(needed, "the leader has not confirmed it (" + failure.text() + ")")
                : failure;
    }

    /** Every release reports this kind at once, as a refusal that may be retried. It would not know a new kind. */
    static Failure refusal(Version needed, String obstacles) {
        return Replies.failure(
                Failure.Kind.REFUSED_TRANSFER,
                "the command needs " + needed + ": " + obstacles + ". Try again when every member runs that version");
    }
}
