package dev.coracle.internal.hosts;

import dev.coracle.internal.hosts.root.HostPlacementInfoCollector;
import dev.coracle.internal.hosts.root.ReplicaMoveCoordinator;
import dev.coracle.internal.hosts.root.ReplicaMoveRequestHandler;
import dev.coracle.internal.hosts.status.PlacementStatusCodec;
import dev.coracle.internal.requests.rpc.CallKind;

/** Handles the calls that report replica placement and that start, cancel or pause moves. */
record PlacementCallHandler(
        ReplicaMoveCoordinator mover, ReplicaMoveRequestHandler requests, HostPlacementInfoCollector survey) {
    void addTo(HostRpcDispatcher table) {
        table.on(
                CallKind.HOST_PROFILE,
                (in, responder) -> responder.answer(survey.answer(in).encode()));
        table.on(
                CallKind.PLACEMENT,
                (in, responder) -> mover.status(HostRpcDispatcher.answering(responder, PlacementStatusCodec::encode)));
        table.on(
                CallKind.MOVE_REPLICA,
                (in, responder) -> requests.move(
                        in.text("group"), in.int64("from"), in.int64("to"), HostRpcDispatcher.confirming(responder)));
        table.on(
                CallKind.CANCEL_MOVE,
                (in, responder) -> requests.cancel(in.text("group"), HostRpcDispatcher.confirming(responder)));
        table.on(
                CallKind.PAUSE_MOVES,
                (in, responder) -> requests.setPaused(in.bool("paused"), HostRpcDispatcher.confirming(responder)));
    }
}
