package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.util.stream.Stream;

/**
 * A request for a host to perform one step of a {@link ConsistentBackup}.
 *
 * @param backup the backup's number, which the client chooses and uses in all steps
 * @param group the group's name, or empty for steps that concern all groups
 * @param mark the step's argument: the barrier number for {@link Step#MARK}, the group's ID (0 for any) for
 *     {@link Step#OPEN}, the number of deleted groups for {@link Step#PROBE}, and otherwise 0
 */
public record ConsistentBackupRequest(Step step, long backup, String group, long mark) {
    /** The steps of a consistent backup. The names of the constants are part of the wire format. */
    public enum Step {
        /**
         * Takes and opens a new snapshot. The response says whether the group has started to use effects, followed by
         * its barrier number and a {@link BackupHeader}. It is empty if the replica is not running.
         */
        OPEN,
        /**
         * Ends the group's part before a barrier, and returns the index of the part's last entry. With the barrier
         * number 0, the step instead confirms that the group has not started to use effects.
         */
        MARK,
        /** Returns the next chunk of the snapshot. A short chunk is the last. */
        DATA,
        /**
         * Returns the next entries, each prefixed by its length. An empty response is the last, and releases the
         * group's part.
         */
        ENTRIES,
        /** Keeps the backup from expiring. */
        RENEW,
        CLOSE,
        /** Starts or renews a {@link CatalogueChangeDelayer}. Release 4d560711 supports neither this step nor those after it. */
        HOLD,
        RESUME,
        /**
         * Waits for the group to take back its messages to deleted groups. Then returns whether the group has started
         * to use effects, and its current barrier number.
         */
        PROBE,
        /** Returns the groups and shard sets with which the group exchanges messages. */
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

    public static ConsistentBackupRequest decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        String name = in.text("step");
        Step step = Stream.of(Step.values())
                .filter(known -> known.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new MalformedException("step", "it is not known here, update this node"));
        return new ConsistentBackupRequest(step, in.int64("backup"), in.text("group"), in.int64("mark"));
    }
}
