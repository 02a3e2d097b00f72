package dev.coracle.store.internal.client;

import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Asks the questions that wait: those of a process's watches and waiters. Thread-safe. */
public final class Polls {
    /** A poll lasts half of this time if nothing happens. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final Requests requests;
    private final Quota quota = new Quota("watches and waiters", 8 << 20);

    Polls(Cluster cluster, Requests requests) {
        this.cluster = cluster;
        this.requests = requests;
    }

    public CompletableFuture<Reply> poll(Request.Question question) {
        return requests.send(question, TIMEOUT, quota, timeLeft -> cluster.poll(question, timeLeft.get()));
    }
}
