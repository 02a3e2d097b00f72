package dev.coracle.store.internal.client;

import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Request;

/**
 * The kinds of long-poll queries. A member has a separate limit for the waiting polls of each kind, so that watches
 * cannot crowd out lock waiters. A limit is a number of slots, and each waiting poll takes at least one slot.
 */
public enum LongPollKind {
    WAITERS(16_384),
    WATCHES(12_288);

    /**
     * The number of key bytes that count as one extra long poll. Polls with long keys thus use up more of the member's
     * limit on waiting polls.
     */
    private static final int BYTES_PER_PLACE = 512;

    private final int places;

    LongPollKind(int places) {
        this.places = places;
    }

    /**
     * Returns a member's capacity for waiting long polls of this kind, in slots. A poll takes one slot, or more if its
     * keys are long.
     */
    public int places() {
        return places;
    }

    /**
     * Returns which kind of long poll a query is: a wait for a lock ({@code AwaitTurn}) or a watch
     * ({@code AwaitChanges}).
     */
    public static LongPollKind of(Request question) {
        return question instanceof Request.AwaitTurn ? WAITERS : WATCHES;
    }

    /** Returns how much a long poll counts toward the member's limit on waiting polls. Long keys count extra. */
    public static int placesOf(Request question) {
        int bytes = question instanceof Request.AwaitTurn turn
                ? bytesOf(turn.queue()) + turn.key().size()
                : bytesOf(((Request.AwaitChanges) question).span());
        return 1 + bytes / BYTES_PER_PLACE;
    }

    private static int bytesOf(Span span) {
        return span.key().size() + span.end().size();
    }
}
