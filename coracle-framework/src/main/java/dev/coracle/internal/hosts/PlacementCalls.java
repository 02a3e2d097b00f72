package dev.coracle.internal.hosts;

import dev.coracle.internal.hosts.root.HostSurvey;
import dev.coracle.internal.hosts.root.MoveRequests;
import dev.coracle.internal.hosts.root.Mover;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.status.PlacementCall;

/** Handles the calls that report replica placement and that start, cancel or pause moves. */
record PlacementCalls(Mover mover, MoveRequests requests, HostSurvey survey) {
    void addTo(CallTable table) {
        table.on(
                CallKind.HOST_PROFILE,
                (in, responder) -> responder.answer(survey.answer(in).encode()));
        table.on(
                CallKind.PLACEMENT,
                (in, responder) -> mover.status(CallTable.answering(responder, PlacementCall::encode)));
        table.on(
                CallKind.MOVE_REPLICA,
                (in, responder) -> requests.move(
                        in.text("group"), in.int64("from"), in.int64("to"), CallTable.confirming(responder)));
        table.on(
                CallKind.CANCEL_MOVE,
                (in, responder) -> requests.cancel(in.text("group"), CallTable.confirming(responder)));
        table.on(
                CallKind.PAUSE_MOVES,
                (in, responder) -> requests.setPaused(in.bool("paused"), CallTable.confirming(responder)));
    }
}
