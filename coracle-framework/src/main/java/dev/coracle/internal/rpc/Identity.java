package dev.coracle.internal.rpc;

import dev.coracle.internal.base.Ids;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import org.jspecify.annotations.Nullable;

/**
 * Who listens at an address.
 *
 * @param clusterId its cluster
 * @param id its id
 * @param incarnation the identity of its data directory
 */
public record Identity(long clusterId, long id, long incarnation) {
    public byte[] encode() {
        return write(new ByteWriter()).toByteArray();
    }

    public ByteWriter write(ByteWriter out) {
        return out.int64(clusterId).int64(id).int64(incarnation);
    }

    public static Identity read(ByteReader in) throws MalformedException {
        Identity identity = readFrom(in);
        in.end("identity");
        return identity;
    }

    /** Reads an identity that more may follow. */
    public static Identity readFrom(ByteReader in) throws MalformedException {
        return new Identity(in.int64("clusterId"), in.int64("id"), in.int64("incarnation"));
    }

    /**
     * Compares an incarnation with the one that is known.
     *
     * @param known the known one, or 0 if none is
     * @return why the other one is refused; null if it is not
     */
    public static @Nullable String refusal(long id, long known, long other) {
        if (known == 0 || known == other) {
            return null;
        }
        return Ids.nameOf(id) + " is known with the data directory " + Long.toHexString(known) + ", this one is "
                + Long.toHexString(other) + ": its directory was emptied or replaced, and what it voted for or"
                + " acknowledged is lost. Start it with the directory that it had, but no older copy; or let it join the"
                + " cluster as a new node, with an empty directory";
    }
}
