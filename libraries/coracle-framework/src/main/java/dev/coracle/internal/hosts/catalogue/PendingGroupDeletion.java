package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.util.List;

/**
 * A deleted group whose replicas may not have stopped yet. Hosts that are partitioned from the root group do not learn
 * of the deletion, and could keep acknowledging commands. The deletion therefore stays pending until too few replicas
 * remain to form a majority.
 *
 * @param metadata the group's last record in the cluster's catalogue of groups
 * @param awaited the hosts that have neither stopped their replica nor been removed, in ascending order
 * @param voters the lowest number of voters that any replica reported when it stopped, or 0 if none has reported.
 *     Voters that were being removed are not counted
 */
public record PendingGroupDeletion(GroupMetadata metadata, List<Long> awaited, int voters) {
    public PendingGroupDeletion {
        awaited = List.copyOf(awaited);
    }

    static PendingGroupDeletion of(GroupMetadata group) {
        return new PendingGroupDeletion(group, group.hosts(), 0);
    }

    /**
     * Returns how many of the given voters are not scheduled for removal from the group. These voters are never
     * removed, so every later configuration has at least this many voters.
     */
    public int staying(List<Long> configured) {
        return (int) metadata.staying().stream().filter(configured::contains).count();
    }

    /** Returns an error message that explains why the group's name cannot be reused yet. */
    public String describe() {
        return "the deleted group \"" + metadata.name() + "\" may still run on the hosts " + awaited
                + ", so its name is not free; start them, or run `cluster remove ID --lost` for each";
    }

    PendingGroupDeletion without(long host, int reported) {
        return new PendingGroupDeletion(
                metadata,
                awaited.stream().filter(each -> each != host).toList(),
                voters == 0 || reported == 0 ? Math.max(voters, reported) : Math.min(voters, reported));
    }

    /**
     * Returns whether the deletion is complete, which means that too few replicas may still be running to form a
     * majority. The calculation assumes one voter fewer than the known number, because a leader that has not learned of
     * the deletion may have removed a voter.
     */
    boolean isComplete() {
        return awaited.size() <= Math.max(0, (voters > 0 ? voters : staying(metadata.firstMembers())) - 1) / 2;
    }

    void write(ByteWriter out) {
        metadata.write(out);
        out.ids(awaited).int32(voters);
    }

    static PendingGroupDeletion read(ByteReader in) throws MalformedException {
        return new PendingGroupDeletion(GroupMetadata.read(in), in.ids("awaited"), in.int32("voters"));
    }
}
