package dev.coracle.internal.state.checkpoint;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Monitors a corrupt or unreadable file that the state machine still uses, and that every future checkpoint would
 * therefore contain. While there is such a file, the member cannot send snapshots and avoids being the leader. If the
 * file is corrupt, the member stops permanently, but only once the cluster has a majority without it. Until then it
 * keeps running, because its log and vote are intact and it may hold the only copy of the state.
 */
final class CorruptFileMonitor {

    /**
     * The interval between two checks of a suspect file, in election timeouts. The interval is long because each check
     * reads the whole file.
     */
    private static final int ELECTION_TIMEOUTS_PER_LOOK = 5;

    private final CheckpointDirectories checkpoints;
    private final StateMachineWorkingDirectory working;
    private final DiskStateMachineLifecycle.MemberServices member;

    /** Whether a check is queued or scheduled. */
    private final AtomicBoolean pending = new AtomicBoolean();

    /**
     * A checkpoint file that was found to be corrupt or unreadable.
     *
     * @param cause the error; an {@link IOException} means that the file is unreadable, which may be temporary
     */
    private record Finding(Checkpoint checkpoint, CheckpointFileList.File file, Exception cause) {}

    CorruptFileMonitor(
            CheckpointDirectories checkpoints,
            StateMachineWorkingDirectory working,
            DiskStateMachineLifecycle.MemberServices member) {
        this.checkpoints = checkpoints;
        this.working = working;
        this.member = member;
    }

    /** Starts monitoring, unless monitoring is already active. Thread-safe. */
    void begin() {
        if (pending.compareAndSet(false, true)) {
            member.worker().execute(this::look);
        }
    }

    private void look() {
        pending.set(false);
        FailedCheckpointFileTracker suspects = checkpoints.suspects();
        Finding found = find();
        if (found == null) {
            suspects.setLastingFault(null);
            return;
        }
        String text =
                "it cannot send snapshots or backups, because " + found.cause().getMessage();
        if (suspects.lastingFault() == null) {
            member.log().error("this member avoids becoming the leader: {}", text);
        }
        // Publish this member's warning before checking whether the other members form a healthy majority. If two
        // members with corrupt files check at the same time, at least one of them then sees the other's warning.
        suspects.setLastingFault(text);
        if (found.cause() instanceof Checkpoint.DamagedException) {
            member.others().ifMajorityWithoutThis(() -> member.worker().execute(this::stopIfDamaged));
        }
        if (pending.compareAndSet(false, true)) {
            member.worker().schedule(this::look, ELECTION_TIMEOUTS_PER_LOOK * member.electionNanos());
        }
    }

    private @Nullable Finding find() {
        Checkpoint newest = checkpoints.newest();
        if (newest == null) {
            return null;
        }
        for (CheckpointFileList.File file : checkpoints.suspects().in(newest)) {
            try {
                checkpoints.suspects().recheck(newest, file);
            } catch (IOException | Checkpoint.DamagedException e) {
                if (isInUse(newest, file)) {
                    return new Finding(newest, file, e);
                }
            }
        }
        return null;
    }

    private boolean isInUse(Checkpoint checkpoint, CheckpointFileList.File file) {
        try {
            return working.files().test(checkpoint.tree().find(file.name()));
        } catch (IOException unknown) {
            return true;
        }
    }

    private void stopIfDamaged() {
        Finding found = find();
        if (found != null && found.cause() instanceof Checkpoint.DamagedException damage) {
            try {
                checkpoints.setAside(found.checkpoint(), found.file());
            } catch (IOException e) {
                damage.addSuppressed(e);
            }
            member.stop().accept(damage);
        }
    }
}
