package dev.coracle.store.internal.client;

import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Request;

/** The kinds of questions that wait. Each has places of its own on a member, so that watches never crowd out waiters. */
public enum PollKind {
    WAITERS(16_384),
    WATCHES(12_288);

    /** A question takes one place, and one more for each so many bytes of its keys. */
    private static final int BYTES_PER_PLACE = 512;

    private final int places;

    PollKind(int places) {
        this.places = places;
    }

    /** How many places a member has for this kind. */
    public int places() {
        return places;
    }

    /** The kind of an {@code AwaitTurn} or an {@code AwaitChanges}. */
    public static PollKind of(Request question) {
        return question instanceof Request.AwaitTurn ? WAITERS : WATCHES;
    }

    /** How many places such a question takes. */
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
