package dev.coracle.internal.hosts;

import dev.coracle.internal.hosts.client.HostRpcs;
import dev.coracle.internal.hosts.root.HostPlacementInfoCollector;
import dev.coracle.internal.hosts.root.ReplicaMoveCoordinator;
import dev.coracle.internal.hosts.root.ReplicaMoveRequestHandler;
import dev.coracle.internal.requests.rpc.RpcTable;

/** Handles the calls that report replica placement and that start, cancel or pause moves. */
record PlacementCallHandler(
        ReplicaMoveCoordinator mover, ReplicaMoveRequestHandler requests, HostPlacementInfoCollector survey) {
    void addTo(RpcTable table) {
        table.on(HostPlacementInfoCollector.RPC, (request, responder) -> responder.answer(survey.answer(request)));
        table.on(HostRpcs.PLACEMENT, (none, responder) -> mover.status(responder.asHostReply()));
        table.on(
                HostRpcs.MOVE_REPLICA,
                (move, responder) -> requests.move(move.group(), move.from(), move.to(), responder.asHostReply()));
        table.on(HostRpcs.CANCEL_MOVE, (group, responder) -> requests.cancel(group, responder.asHostReply()));
        table.on(HostRpcs.PAUSE_MOVES, (paused, responder) -> requests.setPaused(paused, responder.asHostReply()));
    }
}
