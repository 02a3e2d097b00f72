package dev.coracle.internal.management.verify;

import java.util.List;

/**
 * One member's response to a {@code DIGEST} request. Such a request asks the member for a hash (digest) of its
 * state, in order to verify that all members have the same state.
 *
 * @param stage how far the member has come in computing the digest
 * @param text the digest if the stage is {@code DONE}, or the reason for the failure if it is {@code FAILED}
 * @param index the log index at which the state was captured, if the stage is {@code DONE}
 * @param members the IDs of all members at that index, if the stage is {@code DONE}
 */
public record StateDigestResponse(Stage stage, String text, long index, List<Long> members, boolean pinningChecked) {
    /** The order is part of the wire format. */
    public enum Stage {
        WAITING,
        WRITING,
        DONE,
        FAILED
    }

    static final StateDigestResponse WAITING = new StateDigestResponse(Stage.WAITING, "", 0, List.of(), false);
    static final StateDigestResponse WRITING = new StateDigestResponse(Stage.WRITING, "", 0, List.of(), false);

    static StateDigestResponse failed(String reason) {
        return new StateDigestResponse(Stage.FAILED, reason, 0, List.of(), false);
    }
}
