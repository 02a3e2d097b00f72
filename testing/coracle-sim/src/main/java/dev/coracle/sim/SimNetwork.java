package dev.coracle.sim;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.Transport;
import dev.coracle.raft.Entry;
import dev.coracle.raft.Message;
import java.io.IOException;
import java.util.HashSet;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A simulated network that loses, delays, duplicates and reorders messages, and that can be partitioned. */
public final class SimNetwork {
    private static final long RETRY_NANOS = 1_000_000;

    /** An action scheduled for the time {@code at}. The sequence number orders events that have the same time. */
    private record Event(long at, long number, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return at != other.at ? Long.compare(at, other.at) : Long.compare(number, other.number);
        }
    }

    private record Link(long from, long to) {}

    private final SimClock clock;
    private final Random random;
    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final TreeMap<Long, Endpoint> endpoints = new TreeMap<>();
    private final Set<Link> cut = new HashSet<>();
    private final Promises promises = new Promises();
    private long eventCount;
    private int lossPercent;
    private int duplicatePercent;
    private long minDelayNanos = 100_000;
    private long maxDelayNanos = 2_000_000;
    private long transferNanos;
    private long trace = 0xcbf29ce484222325L;

    /** Creates a network without faults, which uses the given clock and random number generator. */
    public SimNetwork(SimClock clock, Random random) {
        this.clock = clock;
        this.random = random;
    }

    /** Sets the percentages of messages that are lost and duplicated. */
    public void setFaults(int newLossPercent, int newDuplicatePercent) {
        lossPercent = newLossPercent;
        duplicatePercent = newDuplicatePercent;
    }

    /** Sets the minimum and maximum message delay. Messages can be reordered if the two values differ. */
    public void setDelay(long minNanos, long maxNanos) {
        minDelayNanos = minNanos;
        maxDelayNanos = maxNanos;
    }

    /** Sets the additional delay of snapshots, compared with other messages. */
    public void setTransferTime(long nanos) {
        transferNanos = nanos;
    }

    /** Cuts a node off from all others, in both directions. */
    public void isolate(long id) {
        for (long other : endpoints.keySet()) {
            if (other != id) {
                cutLink(id, other);
                cutLink(other, id);
            }
        }
    }

    /** Cuts one direction of one link. */
    public void cutLink(long from, long to) {
        cut.add(new Link(from, to));
    }

    /** Repairs all links that were cut. */
    public void heal() {
        cut.clear();
    }

    /** Delivers all messages whose arrival time has been reached. */
    public void deliverDue() {
        Event next = events.peek();
        while (next != null && next.at <= clock.nanoTime()) {
            events.remove();
            next.action.run();
            next = events.peek();
        }
    }

    /** Returns a hash of all delivered messages and their delivery times. */
    public long trace() {
        return trace;
    }

    /** Returns the checker that validates the terms and votes in the messages that nodes send. */
    Promises promises() {
        return promises;
    }

    /**
     * Connects a node, and returns its transport. Connecting the same ID again replaces the earlier transport, as a
     * restart does. {@code check} sees each message that the node sends.
     */
    Transport connect(long id, SnapshotStore snapshots, Consumer<Message> check) {
        Endpoint endpoint = new Endpoint(id, snapshots, check);
        endpoints.put(id, endpoint);
        return endpoint;
    }

    /** Disconnects a node. Messages in flight to it are lost. */
    void disconnect(long id) {
        Endpoint endpoint = endpoints.get(id);
        if (endpoint != null) {
            endpoint.inbound = null;
        }
    }

    private void schedule(long delayNanos, Runnable action) {
        events.add(new Event(clock.nanoTime() + delayNanos, eventCount++, action));
    }

    private long delay() {
        return minDelayNanos + (long) (random.nextDouble() * (maxDelayNanos - minDelayNanos));
    }

    private void note(Message message) {
        mix(clock.nanoTime());
        mix(message.type().ordinal());
        mix(message.from());
        mix(message.to());
        mix(message.term());
        mix(message.logTerm());
        mix(message.index());
        mix(message.commit());
        mix(message.snapshot().index());
        for (Entry entry : message.entries()) {
            mix(entry.term());
            mix(entry.payloadSize());
        }
    }

    private void mix(long value) {
        trace = (trace ^ value) * 0x100000001b3L;
    }

    private final class Endpoint implements Transport {
        private final long id;
        private final SnapshotStore snapshots;
        private final Consumer<Message> check;
        private @Nullable Inbound inbound;

        private Endpoint(long id, SnapshotStore snapshots, Consumer<Message> check) {
            this.id = id;
            this.check = check;
            this.snapshots = snapshots;
        }

        @Override
        public void start(Inbound newInbound) {
            inbound = newInbound;
        }

        @Override
        public void send(long group, Message message) {
            promises.onSend(message);
            check.accept(message);
            byte @Nullable [] data = null;
            if (message instanceof Message.InstallSnapshot install) {
                try (SnapshotStore.Source source = snapshots.openToSend(
                        group, install.snapshot().metadata().id(), install.to())) {
                    data = source.data().readAllBytes();
                } catch (StorageException | IOException e) {
                    report(group, message.to(), true);
                    return;
                }
            }
            byte @Nullable [] sent = data;
            if (random.nextInt(100) < lossPercent) {
                lose(group, message);
                return;
            }
            long extraNanos = sent == null ? 0 : transferNanos;
            schedule(delay() + extraNanos, () -> arrive(group, message, sent));
            if (random.nextInt(100) < duplicatePercent) {
                schedule(delay() + extraNanos, () -> arrive(group, message, sent));
            }
        }

        private void lose(long group, Message message) {
            if (message instanceof Message.InstallSnapshot) {
                schedule(delay(), () -> report(group, message.to(), true));
            } else if (random.nextInt(4) == 0) {
                // Only occasionally tell the sender that the peer is unreachable. Most losses go unnoticed.
                schedule(delay(), () -> {
                    if (inbound != null) {
                        inbound.unreachable(group, message.to());
                    }
                });
            }
        }

        private void report(long group, long peer, boolean failed) {
            if (inbound != null) {
                inbound.snapshotStatus(group, peer, failed);
            }
        }

        private void arrive(long group, Message message, byte @Nullable [] data) {
            Endpoint receiver = endpoints.get(message.to());
            if (receiver == null || receiver.inbound == null || cut.contains(new Link(id, message.to()))) {
                lose(group, message);
                return;
            }
            if (data != null && !receiver.store(group, message, data)) {
                lose(group, message);
                return;
            }
            if (!receiver.inbound.offer(group, message)) {
                schedule(RETRY_NANOS, () -> arrive(group, message, data));
                return;
            }
            note(message);
            if (message instanceof Message.InstallSnapshot) {
                schedule(delay(), () -> report(group, message.to(), false));
            }
        }

        private boolean store(long group, Message message, byte[] data) {
            try (SnapshotStore.Sink sink =
                    snapshots.create(group, message.snapshot().metadata())) {
                sink.data().write(data);
                sink.commit();
                return true;
            } catch (StorageException | IOException e) {
                return false;
            }
        }

        @Override
        public void flush() {}

        @Override
        public void setPeer(long peer, String address) {}

        @Override
        public void removePeer(long peer) {}

        @Override
        public void close() {
            disconnect(id);
        }
    }
}
