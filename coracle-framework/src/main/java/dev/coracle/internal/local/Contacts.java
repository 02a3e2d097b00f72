package dev.coracle.internal.local;

import dev.coracle.World;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Identity;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Replica;
import dev.coracle.raft.ConfState;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Where the other members are called, and since when one of them does not answer.
 *
 * <p>The log says where a member listens. The member itself may have told something newer, in a handshake or when it was
 * called: the log learns that only from a leader, and a snapshot that is restored meanwhile says where the member once was.
 * Where both differ, the address at which the right id answers wins.
 */
public final class Contacts {
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** After how long a silent learner that had joined to vote is taken for one that gave up. */
    private static final long GIVEN_UP_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final NodeSlot node;
    private final Replica<?, ?> replica;
    private final DataDirectory directory;

    /** The addresses that are known without the log, by id. */
    private final LongFunction<@Nullable String> hints;

    private final Endpoint network;
    private final World.Worker worker;
    private final Timing timing;

    /** What members said of themselves, by id, where the log says something else. Guarded by this. */
    private final Map<Long, String> told = new HashMap<>();

    /** Members whose two addresses are being compared. Guarded by this. */
    private final Set<Long> compared = new HashSet<>();

    private final Map<Long, Long> silentSinceNanos = new ConcurrentHashMap<>();

    /** Learners that asked this node, when it led, for a vote. */
    private final Set<Long> awaitingVote = ConcurrentHashMap.newKeySet();

    public Contacts(
            NodeSlot node,
            Replica<?, ?> replica,
            DataDirectory directory,
            LongFunction<@Nullable String> hints,
            Endpoint network,
            World.Worker worker,
            Timing timing) {
        this.node = node;
        this.replica = replica;
        this.directory = directory;
        this.hints = hints;
        this.network = network;
        this.worker = worker;
        this.timing = timing;
    }

    /** Where a member listens; null if that is not known. */
    public @Nullable String addressOf(long id) {
        String own;
        synchronized (this) {
            own = told.get(id);
        }
        String logged = own == null ? logged(id) : own;
        return logged.isEmpty() ? hints.apply(id) : logged;
    }

    /** What the log says; empty if it does not say it. */
    private String logged(long id) {
        MemberTable.Known known = replica.membership().table().member(id);
        return known == null ? "" : known.address();
    }

    /** Takes the log's word for where a member listens, unless the member said something else that proves to be true. */
    public void learnFromLog(long id, String address) {
        synchronized (this) {
            String own = told.get(id);
            if (own != null && !own.equals(address)) {
                if (compared.add(id)) {
                    worker.execute(() -> compare(id));
                }
                return;
            }
            told.remove(id);
        }
        network.setPeer(id, address);
    }

    /** Takes a member's own word for where it listens. */
    public void learnFromMember(long id, String address) {
        synchronized (this) {
            boolean news =
                    address.equals(logged(id)) ? told.remove(id) != null : !address.equals(told.put(id, address));
            if (!news) {
                return;
            }
        }
        network.setPeer(id, address);
    }

    /** Calls a member where the log says that it is, and where it said itself, until it answers at one of them. */
    private void compare(long id) {
        String logged = logged(id);
        String own;
        synchronized (this) {
            own = told.get(id);
            if (own == null || own.equals(logged) || logged.isEmpty() || node.hasStopped()) {
                compared.remove(id);
                return;
            }
        }
        var unused = memberAt(logged).thenCombine(memberAt(own), (atLogged, atOwn) -> {
            if (atLogged != id && atOwn != id) {
                worker.schedule(() -> compare(id), timing.electionNanos());
                return null;
            }
            synchronized (this) {
                compared.remove(id);
                if (atLogged == id) {
                    told.remove(id, own);
                }
            }
            network.setPeer(id, atLogged == id ? logged : own);
            return null;
        });
    }

    /** Asks which member of this cluster, with the directory that it had, listens at an address; 0 if none answers there. */
    public CompletableFuture<Long> memberAt(String address) {
        long clusterId = directory.member().clusterId();
        CompletableFuture<byte[]> answer;
        try {
            answer = network.call(address, CallKind.IDENTIFY, new byte[0], TIMEOUT);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(0L);
        }
        return answer.handle((bytes, error) -> {
            if (error != null) {
                return 0L;
            }
            try {
                Identity found = Identity.read(new ByteReader(bytes));
                MemberTable.Known known = replica.membership().table().member(found.id());
                long incarnation = known == null ? 0 : known.incarnation();
                boolean ours = found.clusterId() == clusterId
                        && Identity.refusal(found.id(), incarnation, found.incarnation()) == null;
                return ours ? found.id() : 0L;
            } catch (MalformedException e) {
                return 0L;
            }
        });
    }

    // ---- who is silent

    public void connected(long id) {
        silentSinceNanos.remove(id);
    }

    /**
     * Tells whether a member, which may be this one, answers at another address. Until this node has failed to reach it
     * there, it does.
     */
    public boolean answersElsewhere(long id, String address) {
        String known = id == node.id() ? directory.member().address() : addressOf(id);
        return known != null && !known.isEmpty() && !known.equals(address) && !silentSinceNanos.containsKey(id);
    }

    public void disconnected(long id) {
        silentSinceNanos.putIfAbsent(id, timing.nanoTime());
    }

    private long silentNanos(long id) {
        Long since = silentSinceNanos.get(id);
        return since == null ? 0 : timing.nanoTime() - since;
    }

    /** For how long a member has not answered, to be said behind its name; empty if it has just answered. */
    public String silence(long id) {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(silentNanos(id));
        return seconds == 0 ? "" : " (silent for " + seconds + " s)";
    }

    /** A text without the times that {@link #silence} has put into it. */
    public static String withoutSilence(String text) {
        return text.replaceAll(" \\(silent for \\d+ s\\)", "");
    }

    /** Notes that a learner is not to stay one. */
    public void awaitsVote(long id) {
        awaitingVote.add(id);
    }

    /** Takes notice of the members as they are now: one that votes is no joiner any more, also if it is demoted later. */
    public void membershipChanged(ConfState configuration) {
        awaitingVote.removeIf(configuration.voters()::contains);
    }

    /** The learners that had joined to vote, never did, and have not answered for a minute. */
    public List<Long> givenUp(ConfState configuration) {
        awaitingVote.removeIf(id -> !configuration.learners().contains(id));
        return awaitingVote.stream()
                .filter(id -> silentNanos(id) >= GIVEN_UP_NANOS)
                .sorted(Long::compareUnsigned)
                .toList();
    }
}
