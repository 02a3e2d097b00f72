package dev.coracle.internal.host;

import dev.coracle.HostStatus;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.GroupLocations;
import dev.coracle.internal.status.HostStatusCall;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.transport.grpc.CallHandler.Responder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Answers the calls of a {@code HostClient} to a host's root group, and passes the other calls on. Thread-safe. */
final class HostCalls implements CallHandler {
    /** How long the groups that exist wait for the proof that other names in the same request do not. */
    private static final long CONFIRM_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long MAX_BALANCE_NANOS = TimeUnit.HOURS.toNanos(1);

    /** What the host knows about its replicas, and does with them. No method may block. */
    interface Groups {
        /** The id of the host that leads a group, or 0 if this host knows none. */
        long leaderHost(String name);

        HostStatus status();

        /** Replies how many leaders have moved. */
        void balanceLeaders(long deadlineNanos, Reply<Integer> reply);
    }

    private final CallHandler next;
    private final Supplier<CatalogueState> catalogue;
    private final NodeSlot root;
    private final Groups groups;
    private final Clock clock;

    /** @param next the root group's handler */
    HostCalls(CallHandler next, Supplier<CatalogueState> catalogue, NodeSlot root, Groups groups, Clock clock) {
        this.next = next;
        this.catalogue = catalogue;
        this.root = root;
        this.groups = groups;
        this.clock = clock;
    }

    @Override
    public long reservedRequestBytes() {
        return next.reservedRequestBytes();
    }

    @Override
    public boolean isEssential(int kind) {
        return next.isEssential(kind);
    }

    @Override
    public void handle(long from, int kind, byte[] request, Responder responder) {
        if (from == 0 && reachesStateMachine(kind)) {
            responder.refuse("this is a RaftHost, and the request names none of its groups. Use a HostClient");
            return;
        }
        try {
            switch (kind) {
                case CallKind.LOCATE -> locate(GroupLocations.readRequest(new ByteReader(request)), responder);
                case CallKind.HOST_STATUS -> responder.answer(HostStatusCall.encode(groups.status()));
                case CallKind.BALANCE_LEADERS -> balanceLeaders(new ByteReader(request).int64("leftNanos"), responder);
                default -> next.handle(from, kind, request, responder);
            }
        } catch (MalformedException e) {
            responder.refuse("request of kind " + kind + ": " + e.getMessage());
        }
    }

    /** Only hosts may send these to the catalogue, whose commands create and drop replicas. */
    private static boolean reachesStateMachine(int kind) {
        return switch (kind) {
            case CallKind.PROPOSE, CallKind.PROPOSE_WITH_INDEX, CallKind.QUERY -> true;
            case CallKind.OPEN_SESSION, CallKind.PROPOSE_IN_SESSION, CallKind.CLOSE_SESSION -> true;
            default -> false;
        };
    }

    private void locate(List<String> names, Responder responder) {
        List<GroupLocations.Location> found = find(names);
        RaftNode node = root.get();
        if (found.size() == names.size() || node == null) {
            responder.answer(new GroupLocations(found, false).encode());
            return;
        }
        // This host's catalogue may be behind.
        node.read(
                clock.nanoTime() + CONFIRM_NANOS,
                Replies.of(
                        index -> responder.answer(new GroupLocations(find(names), true).encode()),
                        failure -> responder.answer(new GroupLocations(found, false).encode())));
    }

    private List<GroupLocations.Location> find(List<String> names) {
        CatalogueState state = catalogue.get();
        List<GroupLocations.Location> found = new ArrayList<>();
        for (String name : names) {
            GroupRow row = state.group(name);
            if (row != null) {
                int shards = state.shards().getOrDefault(name.substring(0, Math.max(0, name.indexOf('/'))), 0);
                found.add(new GroupLocations.Location(row, groups.leaderHost(name), shards));
            }
        }
        return found;
    }

    private void balanceLeaders(long leftNanos, Responder responder) throws MalformedException {
        ByteReader.require(leftNanos > 0, "leftNanos", leftNanos + " must be greater than 0");
        groups.balanceLeaders(
                clock.nanoTime() + Math.min(leftNanos, MAX_BALANCE_NANOS),
                Replies.of(
                        moved -> responder.answer(new ByteWriter().int32(moved).toByteArray()), failure -> {
                            if (failure.certainty() == Failure.Certainty.UNKNOWN) {
                                responder.unknown(failure.text());
                            } else {
                                responder.refuse(failure.text());
                            }
                        }));
    }
}
