package dev.coracle.internal.hosts.client;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.REST;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.DeletionReport;
import dev.coracle.PlacementStatus;
import dev.coracle.effects.GapReport;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.hosts.backup.CatalogueRpcCodec;
import dev.coracle.internal.hosts.backup.ConsistentBackupRequest;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.status.PlacementStatusCodec;
import dev.coracle.internal.requests.effects.EffectReportCodec;
import dev.coracle.internal.requests.rpc.AddressedRequest;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The RPCs that clients and other hosts send to a host. Each names the root group's cluster. */
public final class HostRpcs {
    /** Returns the locations that the host knows for the given group names. */
    public static final Rpc<List<String>, GroupLocations> LOCATE =
            Rpc.of(70, Role.CLIENT, Purpose.OPERATION, GroupLocations.NAMES, GroupLocations.FORMAT);

    /** Balances the groups' leaders across the hosts, and returns the number of leaders moved. */
    public static final Rpc<Balance, Integer> BALANCE_LEADERS =
            operation(72, fieldsOf(Balance.class), WireFormat.int32("moved"));

    /** Restarts the receiver's stopped replica of a group. */
    public static final Rpc<Restart, VoidResult> RESTART_REPLICA = operation(73, fieldsOf(Restart.class), NOTHING);

    /** Returns the catalogue of groups, after a linearizable read. The request is the timeout in nanoseconds. */
    public static final Rpc<Long, GroupCatalogueState> CATALOGUE =
            operation(75, CatalogueRpcCodec.REQUEST, CatalogueRpcCodec.RESPONSE);

    /** Performs one step of a consistent backup of several groups. The step determines the response. */
    public static final Rpc<ConsistentBackupRequest, byte[]> GROUP_CUT =
            operation(77, new WireFormat<>(ConsistentBackupRequest::write, ConsistentBackupRequest::read), REST);

    /** Returns which hosts run each group, and which replicas are being moved. */
    public static final Rpc<VoidResult, PlacementStatus> PLACEMENT =
            operation(91, NOTHING, PlacementStatusCodec.FORMAT);

    /** Starts moving a replica from one host to another. */
    public static final Rpc<Move, VoidResult> MOVE_REPLICA = operation(92, fieldsOf(Move.class), NOTHING);

    /** Pauses or resumes the planning of replica moves. */
    public static final Rpc<Boolean, VoidResult> PAUSE_MOVES = operation(93, WireFormat.bool("paused"), NOTHING);

    /** Creates a group, and responds once the group accepts commands. */
    public static final Rpc<Create, VoidResult> CREATE_GROUP = operation(94, fieldsOf(Create.class), NOTHING);

    /** Deletes a group or a set of shards. */
    public static final Rpc<Delete, DeletionReport> DELETE_GROUP =
            operation(95, fieldsOf(Delete.class), EffectReportCodec.DELETION);

    /** Replaces the receiver's stopped replica of a group with a fresh copy. */
    public static final Rpc<ReplicaRequest, VoidResult> REPAIR_REPLICA =
            operation(96, fieldsOf(ReplicaRequest.class), NOTHING);

    /** Rebuilds a group from a surviving replica, or only plans to. */
    public static final Rpc<Recover, RecoverGroupResponse> RECOVER_GROUP =
            operation(97, fieldsOf(Recover.class), fieldsOf(RecoverGroupResponse.class));

    /** Performs one step of restoring a backup into a running cluster. The step determines the response. */
    public static final Rpc<RestoreStep.Call, byte[]> RESTORE = operation(99, RestoreStep.Call.FORMAT, REST);

    /**
     * Reports gaps in the messages between groups, or tells the groups to continue despite them. A gap means that sender
     * and recipient disagree about the last message delivered, for example after a restore.
     */
    public static final Rpc<FindGaps, GapReport> GAPS =
            operation(111, fieldsOf(FindGaps.class), EffectReportCodec.GAP_REPORT);

    /** Cancels the move of a group's replica. */
    public static final Rpc<String, VoidResult> CANCEL_MOVE = operation(112, WireFormat.text("group"), NOTHING);

    /** Returns the receiver's possibly stale copy of the catalogue, for a backup without a majority of the hosts. */
    public static final Rpc<VoidResult, KnownCatalogue> KNOWN_CATALOGUE = operation(
            120,
            NOTHING,
            new WireFormat<>(
                    (known, out) -> out.int64(known.applied)
                            .bytes(known.catalogue.forClients().encode()),
                    in -> new KnownCatalogue(in.int64("applied"), GroupCatalogueState.decode(in.bytes("catalogue")))));

    /** With {@code ownOnly}, the receiver considers only the groups that it leads, and skips those that run on every host. */
    public record Balance(long leftNanos, @Nullable Boolean ownOnly) {}

    public record Restart(String group, @Nullable Long receiver) implements AddressedRequest {}

    public record Move(String group, long from, long to) {}

    public record Create(String group, String type, long leftNanos) {}

    /** With {@code keepsUndelivered}, the deletion fails rather than discard pending events or messages. */
    public record Delete(
            String group, long leftNanos, @Nullable Boolean keepsUndelivered) {}

    public record ReplicaRequest(
            String group, long leftNanos, @Nullable Long receiver) implements AddressedRequest {}

    public record Recover(String group, boolean dryRun, long leftNanos) {}

    public record FindGaps(boolean accepts, long leftNanos) {}

    public record KnownCatalogue(long applied, GroupCatalogueState catalogue) {}

    private HostRpcs() {}

    private static <Q, R> Rpc<Q, R> operation(int number, WireFormat<Q> request, WireFormat<R> response) {
        return Rpc.of(number, Role.ADMINISTRATOR, Purpose.OPERATION, request, response);
    }
}
