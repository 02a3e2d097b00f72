package dev.coracle.race.aeron;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.IdleStrategy;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that counts its commands. Each command starts with a request number, which is sent back as the
 * response.
 */
final class AeronCountingStateMachine implements ClusteredService {
    private @Nullable IdleStrategy idle;
    private volatile boolean leading;
    private long count;

    /** Checks whether this node is the leader. Thread-safe. */
    boolean isLeading() {
        return leading;
    }

    @Override
    public void onStart(Cluster cluster, @Nullable Image snapshot) {
        idle = cluster.idleStrategy();
    }

    @Override
    public void onRoleChange(Cluster.Role role) {
        leading = role == Cluster.Role.LEADER;
    }

    @Override
    public void onSessionMessage(
            ClientSession session, long timestamp, DirectBuffer buffer, int offset, int length, Header header) {
        count++;
        while (mayRetry(session.offer(buffer, offset, Long.BYTES))) {
            Objects.requireNonNull(idle, "the service has started").idle();
        }
    }

    private static boolean mayRetry(long outcome) {
        return outcome == Publication.BACK_PRESSURED || outcome == Publication.ADMIN_ACTION;
    }

    @Override
    public void onSessionOpen(ClientSession session, long timestamp) {}

    @Override
    public void onSessionClose(ClientSession session, long timestamp, CloseReason reason) {}

    @Override
    public void onTimerEvent(long id, long timestamp) {}

    @Override
    public void onTakeSnapshot(ExclusivePublication snapshot) {}

    @Override
    public void onTerminate(Cluster cluster) {}

    @Override
    public String toString() {
        return count + " commands";
    }
}
