package dev.coracle.internal.management.verify;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.util.List;

/**
 * One member's response to a {@code CallKind.DIGEST} request. Such a request asks the member for a hash (digest) of its
 * state, in order to verify that all members have the same state.
 *
 * @param stage how far the member has come in computing the digest
 * @param text the digest if the stage is {@code DONE}, or the reason for the failure if it is {@code FAILED}
 * @param index the log index at which the state was captured, if the stage is {@code DONE}
 * @param members the IDs of all members at that index, if the stage is {@code DONE}
 */
record StateDigestResponse(Stage stage, String text, long index, List<Long> members, boolean pinningChecked) {
    enum Stage {
        WAITING,
        WRITING,
        DONE,
        FAILED
    }

    /** The stages, indexed by their number on the wire. */
    private static final List<Stage> STAGES = List.of(Stage.WAITING, Stage.WRITING, Stage.DONE, Stage.FAILED);

    static final StateDigestResponse WAITING = new StateDigestResponse(Stage.WAITING, "", 0, List.of(), false);
    static final StateDigestResponse WRITING = new StateDigestResponse(Stage.WRITING, "", 0, List.of(), false);

    static StateDigestResponse failed(String reason) {
        return new StateDigestResponse(Stage.FAILED, reason, 0, List.of(), false);
    }

    byte[] encode() {
        return new ByteWriter()
                .int8(STAGES.indexOf(stage))
                .text(text)
                .int64(index)
                .ids(members)
                .bool(pinningChecked)
                .toByteArray();
    }

    /** Decodes a response. Trailing bytes are ignored, so that later versions can add fields. */
    static StateDigestResponse decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        int stage = in.int8("stage");
        ByteReader.require(stage < STAGES.size(), "stage", stage + " is not known here");
        return new StateDigestResponse(
                STAGES.get(stage), in.text("text"), in.int64("index"), in.ids("members"), in.bool("pinningChecked"));
    }
}
