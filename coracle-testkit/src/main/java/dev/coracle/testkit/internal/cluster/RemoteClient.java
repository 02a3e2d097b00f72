package dev.coracle.testkit.internal.cluster;

import dev.coracle.ClusterClient;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.RaftClient;
import dev.coracle.Verification;
import dev.coracle.World;
import dev.coracle.testkit.internal.world.SimProcess;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a {@link RaftClient} or {@link ClusterClient} in a process of its own. If several calls in a row fail, all
 * members may have moved to addresses that the client does not know. The client is then replaced by a new one that is
 * given the current addresses.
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

    /** Watches a call, and discards the current client if too many calls in a row have failed. Returns {@code call}. */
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
     * Tells whether {@code result} could have come from a cluster that has no leader. A {@link ClusterClient} normally
     * learns the cluster's id from its first result, but not from a result of this sort. So
     * {@link #discardIfUnanswered} does not count such a result as an answer.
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
     * Closes the client if it has never had an answer. Call this before another cluster of the same name takes over an
     * address. A client learns its cluster's id from the first answer, and until then cannot tell the two clusters
     * apart.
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
