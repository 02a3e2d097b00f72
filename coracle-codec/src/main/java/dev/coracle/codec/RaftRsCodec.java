package dev.coracle.codec;

import dev.coracle.raft.MessageType;

/**
 * The codecs for the {@code eraftpb} format of raft-rs, which omits zero fields and packs repeated numbers. An entry
 * with empty data therefore decodes as one without data. A positive priority is also written to the legacy field, and
 * is read from there if the newer field is zero.
 *
 * <p>The format does not support message types after {@link MessageType#PRE_VOTE_REPLY}.
 */
public final class RaftRsCodec extends RaftFormat {
    /** The stateless singleton instance of this codec. */
    public static final RaftRsCodec INSTANCE = new RaftRsCodec();

    private RaftRsCodec() {
        super("raft-rs", Presence.IMPLICIT, RaftRsConfChangeCodec.INSTANCE, MessageType.PRE_VOTE_REPLY);
    }
}
