package dev.coracle.testkit.internal.cluster;

import dev.coracle.ClusterClient;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.RaftClient;
import dev.coracle.Verification;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.testkit.internal.world.SimProcess;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds a {@link RaftClient} or {@link ClusterClient} that runs in a simulated process of its own, and replaces that
 * client when several of its calls in a row have failed. The failures may mean that all members have moved to addresses
 * that the client does not know. The replacement client is given the members' current addresses.
 */
public final class RemoteClient<T> {
    private static final int MAX_FAILURES = 4;

    private final SimProcess process;
    private final Function<World, T> open;
    private final BiConsumer<SimProcess, T> close;
    private @Nullable T client;
    private boolean answered;
    private int failures;

    public RemoteClient(SimProcess process, Function<World, T> open, BiConsumer<SimProcess, T> close) {
        this.process = process;
        this.open = open;
        this.close = close;
    }

    public SimProcess process() {
        return process;
    }

    public T get() {
        if (client == null) {
            client = open.apply(process.world());
        }
        return client;
    }

    /**
     * Records whether {@code call} succeeds or fails. After too many failed calls in a row, the client is closed, and
     * the next call uses a new client. Returns {@code call}.
     */
    public <V extends @Nullable Object> CompletableFuture<V> track(CompletableFuture<V> call) {
        T asked = get();
        var unused = call.whenComplete((result, failure) -> {
            if (!asked.equals(client)) {
                return;
            }
            answered |= failure == null && !(asked instanceof ClusterClient && mayBeWithoutLeader(result));
            failures = failure == null ? 0 : failures + 1;
            if (failures == MAX_FAILURES) {
                discard();
            }
        });
        return call;
    }

    /**
     * Returns whether a {@link ClusterClient} could have received {@code result} while the cluster had no leader. Such
     * a result does not prove that the client has learned the cluster's ID.
     */
    private static boolean mayBeWithoutLeader(@Nullable Object result) {
        if (result instanceof List<?> list) {
            return list.stream()
                    .map(each -> each instanceof MemberReport report ? report.member() : each)
                    .noneMatch(each -> each instanceof Member member && member.role() == Member.Role.LEADER);
        }
        return result instanceof Long
                || (result instanceof Verification verification
                        && verification.digests().isEmpty());
    }

    /**
     * Closes the client if it has never received an answer from the cluster under test. Call this before a second
     * cluster with the same name starts at a member's former address. A client learns its cluster's id from the first
     * answer. Without that id, the client could mistake the second cluster for its own.
     */
    public void discardIfUnanswered() {
        if (!answered) {
            discard();
        }
    }

    private void discard() {
        if (client != null) {
            close.accept(process, client);
        }
        client = null;
        answered = false;
        failures = 0;
    }
}
