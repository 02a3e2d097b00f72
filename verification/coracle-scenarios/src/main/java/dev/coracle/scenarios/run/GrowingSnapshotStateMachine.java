package dev.coracle.scenarios.run;

import dev.coracle.StateMachine;
import java.io.IOException;
import java.io.InputStream;

/**
 * A state machine whose only state is its size. Each command adds the given number of KiB to its snapshots, and returns
 * the new total.
 */
final class GrowingSnapshotStateMachine implements StateMachine<Long, Long> {
    private Runnable onLoading = () -> {};
    private long kibibytes;

    /** Sets a callback that runs after each KiB that the next snapshot restore reads. */
    void onLoading(Runnable listener) {
        onLoading = listener;
    }

    long kibibytes() {
        return kibibytes;
    }

    @Override
    public Long apply(Long added) {
        kibibytes += added;
        return kibibytes;
    }

    @Override
    public PinnedState snapshot() {
        int bytes = Math.toIntExact(kibibytes << 10);
        return out -> out.write(new byte[bytes]);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        kibibytes = 0;
        while (in.readNBytes(1 << 10).length > 0) {
            kibibytes++;
            onLoading.run();
        }
        onLoading = () -> {};
    }
}
