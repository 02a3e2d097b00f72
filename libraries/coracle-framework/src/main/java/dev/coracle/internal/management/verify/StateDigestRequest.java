package dev.coracle.internal.management.verify;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;

/**
 * A request for a member's state digest, sent to verify that all members have the same state.
 *
 * @param member the ID of the intended receiver, since another member may have taken its address
 * @param nonce identifies the verification, and the marker entry at whose log index the states are compared
 * @param prepare true to tell the receiver that the marker entry is coming; false to ask for its progress
 * @param leftNanos the time until the verification's deadline
 */
record StateDigestRequest(long member, long nonce, boolean prepare, long leftNanos) {
    byte[] encode() {
        return new ByteWriter()
                .int64(member)
                .int64(nonce)
                .bool(prepare)
                .int64(leftNanos)
                .toByteArray();
    }

    /** Decodes a request. Trailing bytes are ignored, so that later versions can add fields. */
    static StateDigestRequest decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        return new StateDigestRequest(in.int64("member"), in.int64("nonce"), in.bool("prepare"), in.int64("leftNanos"));
    }
}
