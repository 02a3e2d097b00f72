package dev.coracle.internal.hosts.replicas;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.raft.EntryId;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a host tells about its replica of a group that is to be recovered.
 *
 * @param clusterId that of the group in its catalogue
 * @param mayBeDamaged whether it has stopped for a reason that may lie in its files
 * @param last the end of its log
 * @param voters their member ids; empty if it has not run
 * @param doubt why the group cannot go on from its files at present; empty if they have been read, and are sound
 * @param source the source of its events; 0 if it has none, or the host does not know it
 * @param commit how far its log is known to be committed
 * @param outgoing the earlier voters, while a change needs a majority of them too; empty otherwise, or if the host does not tell
 */
public record ReplicaFacts(
        long clusterId,
        boolean mayBeDamaged,
        long term,
        EntryId last,
        List<Long> voters,
        String doubt,
        long source,
        long commit,
        List<Long> outgoing) {
    /** Of a host without a replica. */
    public static final ReplicaFacts NONE =
            new ReplicaFacts(0, false, 0, new EntryId(0, 0), List.of(), "", 0, 0, List.of());

    public ReplicaFacts withDoubt(String text) {
        return new ReplicaFacts(clusterId, mayBeDamaged, term, last, voters, text, source, commit, outgoing);
    }

    /** Whether these members cannot elect this replica, nor commit for it. False if its voters are not known. */
    public boolean lacksMajority(List<Long> members) {
        return Stream.of(voters, outgoing)
                .anyMatch(half -> !half.isEmpty()
                        && half.stream().filter(members::contains).count() <= half.size() / 2);
    }

    public long highestTerm() {
        return Math.max(term, last.term());
    }

    public byte[] encode() {
        return new ByteWriter()
                .int64(clusterId)
                .bool(mayBeDamaged)
                .int64(term)
                .int64(last.term())
                .int64(last.index())
                .ids(voters)
                .text(doubt)
                .int64(source)
                .int64(commit)
                .ids(outgoing)
                .toByteArray();
    }

    public static ReplicaFacts decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        return new ReplicaFacts(
                in.int64("clusterId"),
                in.bool("mayBeDamaged"),
                in.int64("term"),
                new EntryId(in.int64("lastTerm"), in.int64("lastIndex")),
                in.ids("voters"),
                in.text("doubt"),
                in.hasMore() ? in.int64("source") : 0,
                in.hasMore() ? in.int64("commit") : 0,
                in.hasMore() ? in.ids("outgoing") : List.of());
    }
}
