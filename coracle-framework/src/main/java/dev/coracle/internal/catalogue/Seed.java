package dev.coracle.internal.catalogue;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/**
 * The replica whose log a restored or recovered group begins with. It must never start without that log.
 *
 * @param term of a recovery: the replica first logs in this term that it is the only member. 0 if its log says so already
 */
public record Seed(long key, long term) {

    void write(ByteWriter out) {
        out.int64(key).int64(term);
    }

    static Seed read(ByteReader in) throws MalformedException {
        return new Seed(in.int64("key"), in.int64("term"));
    }
}
