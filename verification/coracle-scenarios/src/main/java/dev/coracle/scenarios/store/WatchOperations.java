package dev.coracle.scenarios.store;

import dev.coracle.RaftException;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreMap;
import dev.coracle.store.Watch;
import dev.coracle.testkit.Invariant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/**
 * Tests the store's watches, which notify listeners of changes. Simulated users open and close watches, and this class
 * checks the events that each listener receives against the {@link StoreRevisionLog}, which records every revision of the store.
 */
final class WatchOperations {
    private static final int MAX_WATCHES_PER_PROCESS = 2;

    private final SimulatedClientContext context;
    private final Map<Observer, Watch> open = new LinkedHashMap<>();

    WatchOperations(SimulatedClientContext context) {
        this.context = context;
    }

    List<SimulatedClientThread.Operation> all() {
        return List.of(this::watch, this::watch, this::watch);
    }

    private void watch(SimulatedClientThread user, SplittableRandom random) {
        List<Observer> own = open.keySet().stream()
                .filter(observer -> observer.user.process.equals(user.process))
                .toList();
        if (own.size() >= MAX_WATCHES_PER_PROCESS) {
            user.local("Watch.close/0", Objects.requireNonNull(open.get(own.get(0))))
                    .close();
            return;
        }
        switch (random.nextInt(3)) {
            case 0 -> {
                MapObserver observer = new MapObserver(user);
                add(
                        observer,
                        user.local(
                                "StoreMap.watch/1",
                                MapOperations.mapOf(user, user.generation.name).watch(observer)));
            }
            case 1 -> {
                LeaderObserver observer = new LeaderObserver(user);
                add(
                        observer,
                        user.local(
                                "Election.watch/1",
                                LockOperations.electionOf(user).watch(observer::onLeader)));
            }
            default -> {
                Span span = random.nextInt(3) == 0 ? Span.prefix(LockOperations.PREFIX) : KeyOperations.EXPIRING_SPAN;
                EventObserver observer = new EventObserver(user, span, user.journal.recent(random.nextInt(20)));
                long from = user.journal.at(observer.position).revision() + 1;
                add(observer, user.local("Keys.watch/3", user.keys().watch(span, from, observer::onEvents)));
            }
        }
    }

    private void add(Observer observer, Watch watch) {
        open.put(observer, watch);
        var unused = observer.user.local("Watch.ended/0", watch.ended()).whenComplete((closed, failure) -> {
            open.remove(observer);
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            if (cause != null && !observer.mayEndWith(cause)) {
                observer.fail("has ended with " + cause);
            }
        });
    }

    /**
     * Returns a description of each open watch whose listener has not yet been told of the latest change to the watched
     * keys.
     */
    List<String> lagging() {
        return open.keySet().stream()
                .filter(observer -> !observer.user.process.hasEnded() && !observer.isCurrent())
                .map(Observer::toString)
                .toList();
    }

    private abstract class Observer {
        final SimulatedClientThread user;
        final StoreRevisionLog journal;
        final Span span;

        Observer(SimulatedClientThread user, Span span) {
            this.user = user;
            this.span = span;
            journal = user.journal;
        }

        abstract boolean isCurrent();

        boolean mayEndWith(Throwable cause) {
            return cause instanceof RaftException && user.process.isClosed();
        }

        void fail(String text) {
            context.violated(Invariant.WATCHES_COMPLETE, this + " " + text);
        }

        @Override
        public String toString() {
            return "the watch of " + span.key().toStringUtf8() + " at " + user;
        }
    }

    private final class EventObserver extends Observer {
        private int position;

        EventObserver(SimulatedClientThread user, Span span, int position) {
            super(user, span);
            this.position = position;
        }

        void onEvents(List<Event> events) {
            position = journal.nextChange(position, span);
            if (position < 0 || !journal.eventsAt(position, span).equals(events)) {
                fail("reports revision " + events.get(0).revision() + ", and "
                        + (position < 0
                                ? "nothing is due"
                                : "the events of " + journal.at(position).revision() + " are due"));
            }
        }

        @Override
        public boolean isCurrent() {
            return journal.nextChange(position, span) < 0;
        }

        @Override
        public boolean mayEndWith(Throwable cause) {
            return super.mayEndWith(cause)
                    || (cause instanceof StoreException refusal && refusal.kind() == StoreException.Kind.COMPACTED);
        }
    }

    /**
     * Listens to a {@code StoreMap}, and checks that its events match the store's revisions in the {@link StoreRevisionLog}. An
     * event carries no revision number and may match several revisions. So this class keeps a list of all the revisions
     * that the latest event may have come from.
     */
    private final class MapObserver extends Observer implements StoreMap.Listener<String> {
        private List<Integer> positions;
        private boolean loaded;

        MapObserver(SimulatedClientThread user) {
            super(user, user.generation.mapSpan());
            positions = List.of(journal.newest());
        }

        @Override
        public void onContent(Map<String, String> content) {
            loaded = true;
            moveTo(
                    journal.where(
                            positions.get(0),
                            keys -> StoreRevisionLog.content(keys, span).equals(content)),
                    "the content " + content);
        }

        @Override
        public void onChange(String key, Optional<String> value) {
            moveTo(
                    positions.stream()
                            .mapToInt(position -> journal.nextChange(position, span))
                            .distinct()
                            .filter(next -> loaded
                                    && next >= 0
                                    && journal.eventsAt(next, span).stream()
                                            .anyMatch(event -> isChange(event, key, value))),
                    "the change of " + key + " to " + value);
        }

        private boolean isChange(Event event, String key, Optional<String> value) {
            return StoreRevisionLog.nameOf(event.entry(), span).equals(key)
                    && value.equals(
                            event.isDeletion()
                                    ? Optional.empty()
                                    : Optional.of(event.entry().value().toStringUtf8()));
        }

        private void moveTo(IntStream fitting, String heard) {
            List<Integer> next = fitting.boxed().toList();
            if (next.isEmpty()) {
                fail("reports " + heard + ", which does not follow revision "
                        + journal.at(positions.get(0)).revision());
            } else {
                positions = next;
            }
        }

        @Override
        public boolean isCurrent() {
            return loaded && journal.nextChange(positions.get(positions.size() - 1), span) < 0;
        }
    }

    /**
     * Checks the events of a watch on an {@code Election}, the store's API with which clients compete for a role. (This
     * is not Raft's leader election.) The watch must report the winners in the order in which they won. The watch may
     * skip winners, because the store may discard old revisions before a slow watch has read them.
     */
    private final class LeaderObserver extends Observer {
        private int position;
        private boolean loaded;

        LeaderObserver(SimulatedClientThread user) {
            super(user, LockOperations.ELECTION_SPAN);
            position = journal.newest();
        }

        void onLeader(Optional<String> leader) {
            Optional<KeyValue> before =
                    StoreRevisionLog.first(journal.at(position).keys(), span);
            journal.where(
                            position,
                            keys -> StoreRevisionLog.leader(keys, span).equals(leader)
                                    && !(loaded
                                            && StoreRevisionLog.first(keys, span)
                                                    .equals(before)))
                    .findFirst()
                    .ifPresentOrElse(
                            next -> position = next,
                            () -> fail("reports the leader " + leader + ", who does not follow revision "
                                    + journal.at(position).revision()));
            loaded = true;
        }

        @Override
        public boolean isCurrent() {
            return loaded
                    && StoreRevisionLog.leader(journal.at(position).keys(), span)
                            .equals(StoreRevisionLog.leader(journal.keys(), span));
        }
    }
}
