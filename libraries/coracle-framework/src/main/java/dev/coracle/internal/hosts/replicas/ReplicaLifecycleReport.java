package dev.coracle.internal.hosts.replicas;

import dev.coracle.StopReason;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A point-in-time view of a {@link ReplicaLifecycleManager}'s state, with explanations for callers and operators. */
public final class ReplicaLifecycleReport {
    private final String name;
    private final long host;
    private final @Nullable GroupMetadata group;
    private final boolean deleted;
    private final ReplicaLifecycleState state;

    ReplicaLifecycleReport(
            String name, long host, @Nullable GroupMetadata group, boolean deleted, ReplicaLifecycleState state) {
        this.name = name;
        this.host = host;
        this.group = group;
        this.deleted = deleted;
        this.state = state;
    }

    /** Returns whether the replica has stopped with a failure that corrupt files could have caused. */
    boolean mayBeDamaged() {
        StartedReplica last = state.started();
        return last != null && last.lifecycle().suspectsFiles();
    }

    /**
     * Returns whether the replica has stopped or cannot start, for a reason other than a move, replacement or deletion.
     */
    public boolean hasFailed() {
        StartedReplica last = state.started();
        StopReason reason = last == null ? null : last.lifecycle().stopReason();
        return reason == null ? state.problem() != null : reason.kind() != StopReason.Kind.REMOVED;
    }

    /** Returns whether the replica is still waiting to start, or is still loading its snapshot. */
    boolean isRestoring() {
        StartedReplica last = state.started();
        return last == null ? state.problem() == null : !last.restored().isDone();
    }

    boolean isGivenUp() {
        return state instanceof ReplicaLifecycleState.GivenUp;
    }

    public boolean withholdsEffects() {
        StartedReplica last = state.started();
        return last != null && last.engine() != null && last.engine().effects().areWithheld();
    }

    boolean contradictsLog() {
        StartedReplica last = state.started();
        return last != null && last.lifecycle().contradictsLog();
    }

    /** Returns why the replica has stopped or cannot start, or null if it is running or has yet to start. */
    public @Nullable String whyStopped() {
        StartedReplica last = state.started();
        StopReason reason = last == null ? null : last.lifecycle().stopReason();
        if (reason == null) {
            return state.problem();
        }
        String text = MemberIds.namingHosts(reason.text());
        // The error text may advise replacing the whole member, which here means the whole host. So add a hint on how
        // to replace only this replica. Omit the hint if the cause is a missing Java class, because a new replica would
        // fail in the same way.
        return mayBeDamaged() && !lacksCode(reason.cause())
                ? text + ". On a host, `cluster repair " + name + " --on " + host + "` replaces only this replica"
                : text;
    }

    private static boolean lacksCode(@Nullable Throwable failure) {
        // Examine at most 10 causes, because the chain of causes could contain a cycle.
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(10)
                .anyMatch(LinkageError.class::isInstance);
    }

    /** Returns a sentence that names the group and says why it has no running replica here. */
    public String whyNotRunning() {
        if (deleted) {
            return GroupNames.deleted(name);
        }
        String stopped = whyStopped();
        if (stopped != null) {
            return "the replica of \"" + name + "\" on this host has stopped: " + stopped;
        }
        if (group == null) {
            return "this host does not know the group \"" + name
                    + "\" yet. Either the host is starting, or the group is"
                    + " new, and its creation needs a majority of the hosts with its type";
        }
        if (!group.concerns(host)) {
            return "this host has no replica of \"" + name + "\", which runs on the hosts " + group.hosts(false);
        }
        return group.replicaOn(host) == null
                ? "this host has no replica of \"" + name + "\" until it is a voter"
                : "the replica of \"" + name + "\" on this host is starting";
    }
}
