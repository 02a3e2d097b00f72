package dev.coracle.internal.state;

import dev.coracle.internal.base.Kinds;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/**
 * Tells from the first snapshot or command that a member reads whether a store or an application wrote it. That is the
 * only evidence in a directory of an older version. A successful start is none: a codec of bytes reads anything.
 */
public final class ReplayedKind {
    /** The beginning of a store's snapshot, in all versions that record no kind. */
    private static final byte[] STORE_SNAPSHOT = {'C', 'S', 'T', 'O'};

    /** The beginning of a store's first command, which binds it to its cluster, in the same versions. */
    private static final byte[] STORE_COMMAND = {8, 7};

    /** The kind of the data at an index. An application's name cannot be told from it. */
    public record Evidence(long index, String kind) {}

    private final CompletableFuture<Evidence> found = new CompletableFuture<>();

    /** Completes on the applier thread. */
    public CompletableFuture<Evidence> found() {
        return found;
    }

    void onCommand(long index, byte[] command) {
        if (!found.isDone()) {
            conclude(index, command, STORE_COMMAND);
        }
    }

    /** Looks at the state in a snapshot, and returns a stream that still has all of it. */
    InputStream onSnapshot(long index, InputStream state) throws IOException {
        if (found.isDone()) {
            return state;
        }
        PushbackInputStream whole = new PushbackInputStream(state, STORE_SNAPSHOT.length);
        byte[] beginning = whole.readNBytes(STORE_SNAPSHOT.length);
        whole.unread(beginning);
        conclude(index, beginning, STORE_SNAPSHOT);
        return whole;
    }

    private void conclude(long index, byte[] data, byte[] ofStore) {
        boolean store = Arrays.equals(Arrays.copyOf(data, ofStore.length), ofStore);
        found.complete(new Evidence(index, store ? Kinds.STORE : Kinds.APPLICATION));
    }
}
