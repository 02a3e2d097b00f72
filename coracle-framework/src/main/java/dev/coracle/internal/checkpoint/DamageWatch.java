package dev.coracle.internal.checkpoint;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Watches a damaged or unreadable file that the machine still uses, and that every further checkpoint would therefore have.
 * The member cannot send its state, so it leaves leadership to others. If the file is damaged, the member stops for good, but
 * only once the cluster works without it: its log and its vote are sound, and its state may be the only one.
 */
final class DamageWatch {

    /** Each look reads the file. */
    private static final int ELECTION_TIMEOUTS_PER_LOOK = 5;

    private final Checkpoints checkpoints;
    private final WorkingDirectory working;
    private final DiskMachine.Surroundings member;

    /** Whether a look is queued or scheduled. */
    private final AtomicBoolean pending = new AtomicBoolean();

    /** @param cause an {@link IOException} if the file cannot be read, which may pass */
    private record Finding(Checkpoint checkpoint, FileList.File file, Exception cause) {}

    DamageWatch(Checkpoints checkpoints, WorkingDirectory working, DiskMachine.Surroundings member) {
        this.checkpoints = checkpoints;
        this.working = working;
        this.member = member;
    }

    /** Begins to watch, unless it does already. Thread-safe. */
    void begin() {
        if (pending.compareAndSet(false, true)) {
            member.worker().execute(this::look);
        }
    }

    private void look() {
        pending.set(false);
        SuspectFiles suspects = checkpoints.suspects();
        Finding found = find();
        if (found == null) {
            suspects.setLastingFault(null);
            return;
        }
        String text = "it can send no snapshot and no backup, because "
                + found.cause().getMessage();
        if (suspects.lastingFault() == null) {
            member.log().error("this member leaves leadership to others: {}", text);
        }
        // Before the others are asked: of two damaged members, at least one sees the other's warning.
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
        for (FileList.File file : checkpoints.suspects().in(newest)) {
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

    private boolean isInUse(Checkpoint checkpoint, FileList.File file) {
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
