package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.state.machine.AppliedEntryHashChain.Point;
import dev.coracle.node.HeartbeatNotes;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects members that have applied different entries, by comparing the values of their {@link AppliedEntryHashChain}.
 * With each heartbeat, the leader sends its latest hash and that hash's log index (a <em>claim</em>). It also sends the
 * index up to which a majority has confirmed its hashes. A follower replies with its own hash for the latest claim
 * whose index it has applied (a <em>report</em>). Both hashes cover only committed entries, so they stay valid across
 * leader changes.
 *
 * <p>If the hashes differ, the member in the minority stops. A leader stops if a majority differs from it. A follower
 * stops once it learns that a majority agrees with the leader. If neither side has a majority, for example in a cluster
 * of two, the follower stops after {@link #MAX_MISMATCH_HEARTBEATS} heartbeats.
 */
public final class DivergenceDetector implements HeartbeatNotes {

    /**
     * The number of heartbeats after which a follower stops if its hash of the applied entries still differs from the
     * leader's. It then stops even without knowing which of the two hashes the majority has.
     */
    static final int MAX_MISMATCH_HEARTBEATS = 10;

    /**
     * The interval, in heartbeats, at which the leader resends its hash of the applied entries after a follower has
     * confirmed it. Used only in {@linkplain #sparse sparse} mode, in which the other heartbeats omit the hash.
     */
    static final int SPARSE_HEARTBEATS = 5;

    private static final int MAX_SENT_CLAIMS = 64;

    private static final int VERSION = 1;
    private static final int CLAIM = 1;
    private static final int REPORT = 2;

    /**
     * A difference between this follower's hash of the applied entries and the leader's, and for how many heartbeats it
     * has lasted.
     */
    private record Mismatch(long leader, Point own, Point leaderPoint, int heartbeats) {}

    /**
     * A hash of the applied log entries that the leader has sent. It cannot be compared yet, because this member has
     * not applied all of those entries.
     */
    private record Claim(long leader, Point point) {}

    private final AppliedEntryHashChain chain;
    private final MemberLogger log;
    private final LongSupplier id;
    private final Supplier<Membership> membership;

    private boolean sparse;

    // The fields from here through leaderApplied are used while this member is a follower.
    private boolean claimUnanswered;
    private @Nullable Claim pendingClaim;
    private @Nullable Point report;
    private @Nullable Mismatch mismatch;
    private int restores;
    private long leaderApplied;

    /** On the leader, the log index up to which each member is known to have applied the same entries as the leader. */
    private final Map<Long, Long> agreed = new HashMap<>();

    private final Map<Long, Point> differing = new HashMap<>();

    /**
     * For each follower, the number of consecutive heartbeats that have omitted the leader's hash of the applied
     * entries.
     */
    private final Map<Long, Integer> omitted = new HashMap<>();

    /**
     * The hashes of the applied entries that this member has recently sent as leader, kept for comparison with the
     * followers' responses. The hash chain itself may have discarded a hash by the time that a response arrives.
     */
    private final ArrayDeque<Point> sentClaims = new ArrayDeque<>();

    /**
     * Creates the check for one member.
     *
     * @param chain this member's hash chain
     * @param id supplies this member's ID
     * @param membership supplies the members whose reports count
     */
    public DivergenceDetector(
            AppliedEntryHashChain chain, LongSupplier id, Supplier<Membership> membership, MemberLogger log) {
        this.log = log;
        this.chain = chain;
        this.id = id;
        this.membership = membership;
    }

    /**
     * Enables sparse mode, in which most heartbeats omit the leader's hash of the applied entries once the follower has
     * confirmed it. This saves work on idle hosts with many groups. The hash is still sent occasionally, because the
     * follower may have restarted with different entries.
     */
    public DivergenceDetector sparse() {
        sparse = true;
        return this;
    }

    @Override
    public long knownCommit() {
        return leaderApplied;
    }

    @Override
    public byte @Nullable [] forFollower(long follower) {
        if (sparse && agreed.getOrDefault(follower, -1L) == chain.index()) {
            if (omitted.merge(follower, 1, Integer::sum) < SPARSE_HEARTBEATS) {
                return null;
            }
            omitted.remove(follower);
        }
        Point end = chain.at(chain.index());
        if (end == null) {
            return null;
        }
        if (sentClaims.isEmpty() || !sentClaims.getLast().equals(end)) {
            sentClaims.addLast(end);
            if (sentClaims.size() > MAX_SENT_CLAIMS) {
                sentClaims.removeFirst();
            }
        }
        ByteWriter out = new ByteWriter().int8(VERSION).int8(CLAIM);
        end.write(out);
        return out.int64(confirmed()).toByteArray();
    }

    @Override
    public byte @Nullable [] forLeader(long leader) {
        Point latest = report;
        if (latest == null || (sparse && !claimUnanswered)) {
            return null;
        }
        claimUnanswered = false;
        ByteWriter out = new ByteWriter().int8(VERSION).int8(REPORT);
        latest.write(out);
        return out.toByteArray();
    }

    @Override
    public void received(long from, byte[] note) {
        ByteReader in = new ByteReader(note);
        try {
            int version = in.int8("version");
            int type = in.int8("type");
            if (version != VERSION || (type != CLAIM && type != REPORT)) {
                return; // Ignore unknown heartbeat data, so that newer releases can add new kinds.
            }
            Point point = Point.read(in);
            if (type == CLAIM) {
                long confirmed = in.int64("confirmed");
                in.end("claim");
                onClaim(from, point, confirmed);
            } else {
                in.end("report");
                onReport(from, point);
            }
        } catch (MalformedException e) {
            log.warn("a heartbeat note from {} cannot be read: {}", MemberIds.nameOf(from), e.getMessage());
        }
    }

    // ---- the follower

    private void onClaim(long leader, Point leaderPoint, long confirmed) {
        claimUnanswered = true;
        leaderApplied = Math.max(leaderApplied, leaderPoint.index());
        if (leaderPoint.origin() != chain.origin()) {
            chain.follow(leaderPoint);
            return;
        }
        if (restores != chain.restores()) {
            restores = chain.restores();
            pendingClaim = null;
            report = null;
            mismatch = null;
        }
        // Keep the leader's hash of the applied entries until this member has reached the same index, even if newer
        // hashes arrive. If each new hash replaced the last, a lagging follower would never get to compare any of them.
        Claim pending = pendingClaim;
        if (pending != null && chain.index() >= pending.point.index()) {
            pendingClaim = null;
            compare(pending.leader, pending.point, false);
        }
        if (chain.index() >= leaderPoint.index()) {
            compare(leader, leaderPoint, true);
        } else if (pendingClaim == null) {
            pendingClaim = new Claim(leader, leaderPoint);
            chain.watch(leaderPoint.index());
        }
        stopIfDiverged(leader, confirmed);
    }

    private void compare(long leader, Point leaderPoint, boolean countHeartbeat) {
        Point own = chain.at(leaderPoint.index());
        if (own == null || own.origin() != leaderPoint.origin()) {
            return;
        }
        report = own;
        if (own.hash() == leaderPoint.hash()) {
            mismatch = null;
            return;
        }
        Mismatch previous = mismatch;
        if (previous == null || previous.leader != leader) {
            log.error(
                    "{} has applied different entries than {}, up to {}: the hash here is {}, there {}",
                    name(),
                    MemberIds.nameOf(leader),
                    own.index(),
                    hex(own),
                    hex(leaderPoint));
            mismatch = new Mismatch(leader, own, leaderPoint, 1);
        } else if (countHeartbeat) {
            mismatch = new Mismatch(leader, previous.own, previous.leaderPoint, previous.heartbeats + 1);
        }
    }

    private void stopIfDiverged(long leader, long confirmed) {
        Mismatch found = mismatch;
        if (found == null || found.leader != leader) {
            return; // No mismatch with the current leader's hash of the applied entries is known.
        }
        boolean outvoted = confirmed >= found.leaderPoint.index();
        if (outvoted || found.heartbeats > MAX_MISMATCH_HEARTBEATS) {
            throw new StateDivergedException(
                    name() + " has applied different entries than " + MemberIds.nameOf(found.leader)
                            + (outvoted
                                    ? ", with which a majority agrees"
                                    : ", its leader, and no majority confirms either of them")
                            + ": up to index " + found.own.index() + " the hash of all entries is " + hex(found.own)
                            + " here and " + hex(found.leaderPoint) + " there. " + advice());
        }
    }

    private static String advice() {
        return "Its log or memory was damaged, it runs a different version, or the others were restored"
                + " from older copies: then its directory may be the only one that has the acknowledged"
                + " writes. KEEP IT. If only some members skip an entry, correct that setting. Otherwise, if"
                + " the others are right, check disk and memory, move the directory aside, remove the member,"
                + " and let it join again with an empty one";
    }

    // ---- the leader

    private void onReport(long from, Point reported) {
        Membership members = membership.get();
        Point own = ownPoint(reported.index());
        if (own == null
                || own.origin() != reported.origin()
                || !members.configuration().contains(from)) {
            return;
        }
        if (own.hash() == reported.hash()) {
            agreed.merge(from, own.index(), Math::max);
            differing.remove(from);
            return;
        }
        agreed.remove(from);
        if (differing.put(from, reported) == null) {
            log.error(
                    "{} has applied different entries than its leader, {}, up to {}: the hash there is {}, here {}",
                    MemberIds.nameOf(from),
                    name(),
                    own.index(),
                    hex(reported),
                    hex(own));
        }
        if (isMajorityDiffering(members.configuration().voters())
                || isMajorityDiffering(members.configuration().votersOutgoing())) {
            throw new StateDivergedException(name()
                    + " is the leader and has applied different entries than a majority of its cluster: up to index "
                    + own.index() + " the hash of all entries is " + hex(own) + " here and " + hex(reported) + " on "
                    + MemberIds.nameOf(from) + ". " + advice());
        }
    }

    /**
     * Returns this member's hash of the entries up to an index. Searches the hashes from recent heartbeats first,
     * because a follower usually responds to the latest one.
     */
    private @Nullable Point ownPoint(long index) {
        for (Iterator<Point> claims = sentClaims.descendingIterator(); claims.hasNext(); ) {
            Point claim = claims.next();
            if (claim.index() == index) {
                return claim;
            }
        }
        return chain.at(index);
    }

    private boolean isMajorityDiffering(List<Long> voters) {
        long count = voters.stream().filter(differing::containsKey).count();
        return !voters.isEmpty() && count > voters.size() / 2;
    }

    /**
     * Returns the index up to which a majority of the voters are known to have applied the same entries as this member.
     * A joint configuration needs a majority of both voter sets.
     */
    private long confirmed() {
        Membership members = membership.get();
        List<Long> outgoing = members.configuration().votersOutgoing();
        long confirmed = confirmed(members.configuration().voters());
        return outgoing.isEmpty() ? confirmed : Math.min(confirmed, confirmed(outgoing));
    }

    private long confirmed(List<Long> voters) {
        if (voters.isEmpty()) {
            return 0;
        }
        long[] indexes = new long[voters.size()];
        for (int i = 0; i < indexes.length; i++) {
            long voter = voters.get(i);
            indexes[i] = voter == id.getAsLong() ? chain.index() : agreed.getOrDefault(voter, 0L);
        }
        Arrays.sort(indexes);
        return indexes[(indexes.length - 1) / 2];
    }

    private String name() {
        return MemberIds.nameOf(id.getAsLong());
    }

    private static String hex(Point point) {
        return String.format(Locale.ROOT, "%08x", point.hash());
    }
}
