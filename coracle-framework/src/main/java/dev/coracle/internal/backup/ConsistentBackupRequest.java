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
         * Takes and opens a new snapshot of a group. The response has a flag that says whether the group has used
         * effects, the group's current backup barrier number, and a {@link BackupHeader}. The response is empty if the
         * replica is not running.
         */
        OPEN,
        /**
         * Advances a group to a backup barrier, so that the group's backup ends just before that barrier. The response
         * is the index of the last entry in the group's backup. If the barrier number is 0, this step only confirms
         * that the group has never used effects.
         */
        MARK,
        /** Returns the next chunk of the snapshot. A short chunk is the last. */
        DATA,
        /**
         * Returns the group's next log entries, each prefixed by its length. After the last entry, the response is
         * empty, and the host releases the group's snapshot and log.
         */
        ENTRIES,
        /** Keeps the backup from expiring. */
        RENEW,
        CLOSE,
        /**
         * Asks the host to start or continue delaying catalogue changes; see {@link CatalogueChangeDelayer}. Release
         * 4d560711 does not support this step or the ones declared after it.
         */
        HOLD,
        RESUME,
        /**
         * Waits until a group has withdrawn its undelivered messages to deleted groups. The response says whether the
         * group has used effects, and gives the group's current backup barrier number.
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
