package dev.coracle.internal.effects.leader;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.effects.state.EffectEntry;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Counts the voters' answers to a member whose effects differ from a digest. Not thread-safe. */
final class ChangeVote {
    /**
     * What a voter says once it has applied the digest.
     *
     * @param agreesAfter its effects have agreed with all digests after this entry
     * @param uptimeNanos that of its process
     */
    record Answer(long agreesAfter, boolean isInDoubt, int applicationVersion, long uptimeNanos) {
        byte[] encode() {
            return new ByteWriter()
                    .int64(agreesAfter)
                    .bool(isInDoubt)
                    .int32(applicationVersion)
                    .int64(uptimeNanos)
                    .toByteArray();
        }

        static Answer decode(byte[] reply) throws MalformedException {
            ByteReader in = new ByteReader(reply);
            return new Answer(in.int64("agreesAfter"), in.bool("isInDoubt"), in.int32("version"), in.int64("uptime"));
        }
    }

    private final ConfState configuration;
    private final EffectEntry.Digest digest;
    private final int ownVersion;

    /** The voters, and this member even if it is a learner. */
    private final Set<Long> participants = new TreeSet<>();

    /** The voters whose answers show that this member has changed. */
    private final Set<Long> opposing = new TreeSet<>();

    /** This member, and the voters that differ from the digest too, or that have a newer version like its leader. */
    private final Set<Long> accepting = new TreeSet<>();

    private long agreedAfter;

    ChangeVote(long ownId, int ownVersion, ConfState configuration, EffectEntry.Digest digest) {
        this.configuration = configuration;
        this.digest = digest;
        this.ownVersion = ownVersion;
        participants.addAll(configuration.voters());
        participants.addAll(configuration.votersOutgoing());
        participants.add(ownId);
        accepting.add(ownId);
    }

    List<Long> missing() {
        return participants.stream()
                .filter(id -> !accepting.contains(id) && !opposing.contains(id))
                .toList();
    }

    /**
     * Returns whether the voter agrees with the log, and so should lead instead of this member.
     *
     * @param minUptimeNanos a voter that has run for less may be the one that was changed, so its agreement decides nothing
     */
    boolean add(long voter, Answer answer, long minUptimeNanos) {
        boolean isUpgraded = ownVersion < Math.min(digest.applicationVersion(), answer.applicationVersion);
        if (answer.agreesAfter > digest.after() || isUpgraded) {
            accepting.add(voter);
            return false;
        }
        // One in doubt may yet stop, and a majority must remain.
        if (!answer.isInDoubt && answer.uptimeNanos >= minUptimeNanos) {
            opposing.add(voter);
            agreedAfter = Math.max(agreedAfter, answer.agreesAfter);
        }
        return !answer.isInDoubt;
    }

    boolean isOutvoted() {
        return isOpposedBy(configuration.voters())
                && (!configuration.isJoint() || isOpposedBy(configuration.votersOutgoing()));
    }

    private boolean isOpposedBy(List<Long> voters) {
        return voters.stream().filter(opposing::contains).count() > voters.size() / 2;
    }

    boolean isAccepted() {
        return accepting.size() > participants.size() / 2;
    }

    /** All opposing voters have agreed with the digests after this entry. */
    long agreedAfter() {
        return agreedAfter;
    }
}
