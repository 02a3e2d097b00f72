package dev.coracle.codec.internal;

import dev.coracle.raft.MessageType;

/**
 * The codecs for {@code eraftpb}, the wire format of the raft-rs library. The format omits fields that are zero or
 * empty, so an entry with empty data is decoded as an entry with null data.
 *
 * <p>raft-rs has a current and a legacy field for the election priority. A positive priority is written to both. When
 * decoding, the legacy field is used if the current field is zero.
 *
 * <p>The format does not support the message types declared after {@link MessageType#PRE_VOTE_REPLY}.
 */
public final class RaftRsCodec extends RaftFormat {
    /** The stateless singleton instance of this codec. */
    public static final RaftRsCodec INSTANCE = new RaftRsCodec();

    private RaftRsCodec() {
        super("raft-rs", Presence.IMPLICIT, RaftRsConfChangeCodec.INSTANCE, MessageType.PRE_VOTE_REPLY);
    }
}
