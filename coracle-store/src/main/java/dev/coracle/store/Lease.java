package dev.coracle.store;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;

/**
 * A lease, as of one moment. When it ends, its keys are deleted in one revision.
 *
 * @param ttl how long it lasts after its grant or a renewal
 * @param remaining about how long it still lasts; count from your last renewal to be sure
 * @param keys the keys that are attached to it, if they were asked for
 */
public record Lease(long id, Duration ttl, Duration remaining, List<ByteString> keys) {
    /** Copies the list. */
    public Lease {
        keys = List.copyOf(keys);
    }
}
