package dev.coracle.internal.catalogue;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/**
 * Identifies the replica whose log a restored or recovered group starts from. That replica must never start without its
 * log.
 *
 * @param term for a recovery, the term of the configuration entry that the replica must append at startup to make
 *     itself the only member, or 0 if its log needs no such entry
 */
public record RestoreSourceReplica(long key, long term) {

    void write(ByteWriter out) {
        out.int64(key).int64(term);
    }

    static RestoreSourceReplica read(ByteReader in) throws MalformedException {
        return new RestoreSourceReplica(in.int64("key"), in.int64("term"));
    }
}
