package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.util.stream.Stream;

/**
 * One step of a {@link ConsistentBackup}, for a host.
 *
 * @param backup chosen by the client; the same in all steps
 * @param group empty for the steps that concern all groups
 * @param mark for {@link Step#MARK}. For {@link Step#OPEN} it is the id of the group, or 0 for whichever has the name. For {@link
 *     Step#PROBE} it is the number of deleted groups; otherwise 0
 */
public record CutRequest(Step step, long backup, String group, long mark) {
    /** Their names travel. */
    public enum Step {
        /** Opens a new snapshot. The reply is empty if the replica does not run; otherwise: has begun, mark, {@link BackupHead}. */
        OPEN,
        /** The reply is the index of the part's last entry. With the mark 0, it confirms that effects have not begun. */
        MARK,
        /** The reply is the next piece of the snapshot; a short one is the last. */
        DATA,
        /** The reply has the next entries, each with its length. An empty one is the last, and releases the group. */
        ENTRIES,
        /** Keeps the backup from expiring. */
        RENEW,
        CLOSE,
        /** Begins or renews a {@link ChangeHold}. Release 4d560711 lacks this step and the following. */
        HOLD,
        RESUME,
        /** Lets the group take back its messages to deleted groups. The reply is current: has begun, mark. */
        PROBE,
        /** The reply lists the groups and sets with which the group exchanges messages. */
        PARTNERS
    }

    public byte[] encode() {
        return new ByteWriter()
                .text(step.name())
                .int64(backup)
                .text(group)
                .int64(mark)
                .toByteArray();
    }

    public static CutRequest decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        String name = in.text("step");
        Step step = Stream.of(Step.values())
                .filter(known -> known.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new MalformedException("step", "it is not known here, update this node"));
        return new CutRequest(step, in.int64("backup"), in.text("group"), in.int64("mark"));
    }
}
