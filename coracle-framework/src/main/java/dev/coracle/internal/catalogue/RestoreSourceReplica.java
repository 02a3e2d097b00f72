package dev.coracle.internal.catalogue;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/**
 * Identifies the replica from whose log a restored or recovered group starts. If that log is missing, the replica must
 * not start.
 *
 * @param term the term of a configuration entry that the replica appends at startup to make itself the only member of a
 *     recovered group, or 0 if no such entry is needed
 */
public record RestoreSourceReplica(long key, long term) {

    void write(ByteWriter out) {
        out.int64(key).int64(term);
    }

    static RestoreSourceReplica read(ByteReader in) throws MalformedException {
        return new RestoreSourceReplica(in.int64("key"), in.int64("term"));
    }
}
