package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;

/**
 * Identifies the replica whose log a restored or recovered group starts from. If that log is missing, the replica must
 * not start.
 *
 * @param term for a recovered group, the term of the configuration entry that makes this replica the only member. The
 *     replica appends that entry at startup. The value is 0 if no such entry is needed
 */
public record RestoreSourceReplica(long key, long term) {

    void write(ByteWriter out) {
        out.int64(key).int64(term);
    }

    static RestoreSourceReplica read(ByteReader in) throws MalformedException {
        return new RestoreSourceReplica(in.int64("key"), in.int64("term"));
    }
}
