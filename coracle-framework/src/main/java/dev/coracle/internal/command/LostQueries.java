package dev.coracle.internal.command;

import dev.coracle.internal.request.Attempt;
import dev.coracle.node.Failure;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/** Keeps a query that ends or freezes its leader's process from reaching every member in turn. Thread-safe. */
public final class LostQueries {
    private final boolean repeats;

    /** The first leader that a query was sent to without any reply. */
    private final Map<Attempt<?>, Long> lostAt = Collections.synchronizedMap(new WeakHashMap<>());

    /** If {@code repeats} is true, a query that one leader has left without a reply is sent to the next. */
    public LostQueries(boolean repeats) {
        this.repeats = repeats;
    }

    /** Ends a try, of any request, that a leader has left without a reply. */
    public void onLost(Attempt<?> attempt, long leader, Failure failure) {
        String reason = attempt.task() instanceof QueryTask<?> ? recordLoss(attempt, leader) : null;
        if (reason != null) {
            attempt.giveUp(new Failure(failure.kind(), failure.leader(), reason + ": " + failure.text()));
        } else {
            attempt.failed(failure);
        }
    }

    /** Returns why the query is not repeated, or null if it may be. */
    private @Nullable String recordLoss(Attempt<?> query, long leader) {
        if (!repeats) {
            return "the leader has failed while it had the query, and repeatLostQueries is off";
        }
        Long first = lostAt.putIfAbsent(query, leader);
        return first == null || first == leader
                ? null
                : "two leaders have failed while they had the query, which may be the cause";
    }
}
