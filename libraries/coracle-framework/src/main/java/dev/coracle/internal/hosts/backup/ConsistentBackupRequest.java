package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.management.backup.BackupHeader;
import java.util.stream.Stream;

/**
 * A request for a host to perform one step of a {@link ConsistentBackupWriter}.
 *
 * @param backup a number that identifies the backup. The client chooses it, and uses it in all steps
 * @param group the group's name, or empty for steps that concern all groups
 * @param mark the step's argument. For {@link Step#MARK}, it is the number of the barrier, the point in the log at
 *     which the backup ends. For {@link Step#OPEN}, it is the group's ID, or 0 to accept any ID. For
 *     {@link Step#PROBE}, it is the number of deleted groups. For other steps, it is 0
 */
public record ConsistentBackupRequest(Step step, long backup, String group, long mark) {
    /** The steps of a consistent backup. The names of the constants are part of the wire format. */
    public enum Step {
        /**
         * Takes a new snapshot of a group, and opens it for download. The response says whether the group has ever used
         * effects. It also contains a {@link BackupHeader}, and the number of the group's latest barrier, which is a
         * point in the log at which a backup ends. The response is empty if the host's replica is not running.
         */
        OPEN,
        /**
         * Makes a group advance to the backup barrier with the given number. A barrier is a numbered point in each
         * group's log, and the group's backup ends just before it. The response is the index of the last log entry that
         * belongs to the backup. If the number is 0, this step only confirms that the group has never used effects.
         */
        MARK,
        /**
         * Returns the next chunk of the snapshot's data. A chunk that is shorter than the full chunk size marks the end
         * of the data.
         */
        DATA,
        /**
         * Returns the group's next log entries, each prefixed by its length. After the last entry, the response is
         * empty, and the host releases the group's snapshot and log.
         */
        ENTRIES,
        /**
         * Tells the host that the backup is still in progress, so that the host does not abandon it after a timeout.
         */
        RENEW,
        CLOSE,
        /**
         * Asks the host to start or continue delaying changes to the catalogue of groups during the backup; see
         * {@link GroupCatalogueChangeDelayer}.
         */
        HOLD,
        RESUME,
        /**
         * Waits until a group has no more undelivered messages to deleted groups. The response says whether the group
         * has ever used effects. It also contains the number of the group's latest barrier, which is a point in the log
         * at which a backup ends.
         */
        PROBE,
        /** Returns the groups and shard sets with which the group exchanges messages. */
        PARTNERS
    }

    public void write(ByteWriter out) {
        out.text(step.name()).int64(backup).text(group).int64(mark);
    }

    public static ConsistentBackupRequest read(ByteReader in) throws MalformedException {
        String name = in.text("step");
        Step step = Stream.of(Step.values())
                .filter(known -> known.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new MalformedException("step", "unsupported by this version; update this node"));
        return new ConsistentBackupRequest(step, in.int64("backup"), in.text("group"), in.int64("mark"));
    }
}
