package dev.coracle.internal.hosts.status;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.management.status.WarningCodes;
import dev.coracle.internal.requests.rpc.AddressedRequest;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Requests a host's status, and encodes and decodes the response.
 *
 * <p>Later versions may add fields at the end of the response, and at the end of each group's status.
 */
public final class HostStatusRpc {
    public static final Rpc<VoidResult, Content> RPC = Rpc.of(
            71,
            Role.ADMINISTRATOR,
            Purpose.OPERATION,
            NOTHING,
            new WireFormat<>(HostStatusRpc::write, HostStatusRpc::read));

    private static final WireFormat<List<ReplicaReport>> REPLICAS = WireFormat.listOf(
            "groups", new WireFormat<>(HostStatusRpc::writeReplica, HostStatusRpc::readReplica).delimited("group"));
    private static final WireFormat<List<Assigned>> ASSIGNED = WireFormat.listOf("assigned", fieldsOf(Assigned.class));

    /** The states, indexed by their numbers on the wire. Only append to this list. */
    private static final List<GroupStatus.State> STATES =
            List.of(GroupStatus.State.STARTING, GroupStatus.State.RUNNING, GroupStatus.State.STOPPED);

    private HostStatusRpc() {}

    /**
     * A group that runs on only some of the hosts.
     *
     * @param replicas the number of replicas that the group should have
     */
    public record Assigned(String name, int replicas, List<Long> hosts) {}

    /**
     * The content of a host's status response.
     *
     * @param assigned all groups that run on only some of the hosts, even those without a replica on this host. Every
     *     host lists them all, so that a group is still reported if all its replicas are lost.
     */
    public record Content(long id, List<Member> hosts, List<ReplicaReport> replicas, List<Assigned> assigned) {
        public static Content of(
                long id, List<Member> hosts, List<ReplicaReport> replicas, GroupCatalogueState catalogue) {
            List<Assigned> assigned = new ArrayList<>();
            for (GroupMetadata group : catalogue.groups().values()) {
                ReplicaAssignment assignment = group.assignment();
                if (assignment != null) {
                    assigned.add(new Assigned(
                            group.name(),
                            assignment.replicas(),
                            group.replicas().stream().map(ReplicaMetadata::host).toList()));
                }
            }
            return new Content(id, hosts, replicas, assigned);
        }

        public HostStatus status() {
            return new HostStatus(
                    id, hosts, replicas.stream().map(ReplicaReport::status).toList());
        }
    }

    /** Requests a host's status. See {@link RpcClientUtils#send} for the meaning of the cluster ID. */
    public static CompletableFuture<Content> ask(
            Caller caller, long clusterId, long host, String address, Duration timeout) {
        return RPC.call(caller, clusterId, address, VoidResult.DONE, timeout)
                .thenCompose(reply -> reply.id == host
                        ? CompletableFuture.completedFuture(reply)
                        : CompletableFuture.failedFuture(
                                new IOException(address + ": " + AddressedRequest.mistaken(reply.id))));
    }

    private static void write(Content content, ByteWriter out) {
        MemberList.writeMembers(content.hosts, out.int64(content.id));
        ASSIGNED.write(content.assigned, REPLICAS.write(content.replicas, out));
    }

    private static void writeReplica(ReplicaReport replica, ByteWriter out) {
        GroupStatus group = replica.status();
        out.text(group.name())
                .text(group.type())
                .int64(group.clusterId())
                .int8(STATES.indexOf(group.state()))
                .int64(group.leader())
                .int64(group.term())
                .int64(group.commit())
                .int64(group.applied())
                .ids(group.voters())
                .int32(group.toleratedFailures())
                .text(group.problem().orElse(""))
                .list(group.warnings(), (warning, each) -> each.text(warning))
                .text(group.unreadyReason())
                .ids(replica.lastVoters())
                .ids(replica.silentHosts())
                .int64(replica.commit())
                .int64(replica.lastIndex())
                .int64(group.timers())
                .int64(group.keys());
        WarningCodes.write(group.warnings(), out);
    }

    private static Content read(ByteReader in) throws MalformedException {
        return new Content(in.int64("id"), MemberList.readMembers(in), REPLICAS.read(in), ASSIGNED.read(in));
    }

    private static ReplicaReport readReplica(ByteReader in) throws MalformedException {
        String name = in.text("name");
        String type = in.text("type");
        long clusterId = in.int64("clusterId");
        GroupStatus.State state = in.oneOf("state", STATES);
        long leader = in.int64("leader");
        long term = in.int64("term");
        long commit = in.int64("commit");
        long applied = in.int64("applied");
        List<Long> voters = in.ids("voters");
        int tolerated = in.int32("toleratedFailures");
        Optional<String> problem = Optional.of(in.text("problem")).filter(text -> !text.isEmpty());
        List<String> warnings = in.list("warnings", each -> each.text("warning"));
        String unreadyReason = in.text("unreadyReason");
        List<Long> lastVoters = in.ids("lastVoters");
        List<Long> silentHosts = in.ids("silentHosts");
        long storedCommit = in.int64("storedCommit");
        long lastIndex = in.int64("lastIndex");
        long timers = in.int64("timers");
        long keys = in.int64("keys");
        GroupStatus status = new GroupStatus(
                name,
                type,
                clusterId,
                state,
                leader,
                term,
                commit,
                applied,
                voters,
                tolerated,
                problem,
                WarningCodes.read(warnings, in),
                unreadyReason,
                timers,
                keys);
        return new ReplicaReport(status, lastVoters, silentHosts, storedCommit, lastIndex);
    }
}
