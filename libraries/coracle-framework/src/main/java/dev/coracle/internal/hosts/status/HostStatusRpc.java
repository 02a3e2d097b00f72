package dev.coracle.internal.hosts.status;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.ReceiverIdCheck;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the {@code CallKind.HOST_STATUS} RPC, and encodes and decodes its response.
 *
 * <p>Later versions may add fields at the end of the response, and at the end of each group's status.
 */
public final class HostStatusRpc {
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
        return RpcClientUtils.send(caller, clusterId, address, CallKind.HOST_STATUS, new byte[0], timeout)
                .thenApply(RpcClientUtils.decoding(address, HostStatusRpc::decode))
                .thenCompose(reply -> reply.id == host
                        ? CompletableFuture.completedFuture(reply)
                        : CompletableFuture.failedFuture(
                                new IOException(address + ": " + ReceiverIdCheck.mistaken(reply.id))));
    }

    public static byte[] encode(Content content) {
        ByteWriter out = MemberList.writeMembers(content.hosts(), new ByteWriter().int64(content.id()));
        out.int32(content.replicas().size());
        content.replicas().forEach(replica -> out.bytes(encodeReplica(replica)));

        out.int32(content.assigned().size());
        content.assigned()
                .forEach(group -> out.text(group.name()).int32(group.replicas()).ids(group.hosts()));
        return out.toByteArray();
    }

    private static byte[] encodeReplica(ReplicaReport replica) {
        GroupStatus group = replica.status();
        ByteWriter out = new ByteWriter()
                .text(group.name())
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
                .int32(group.warnings().size());
        group.warnings().forEach(out::text);
        return out.text(group.unreadyReason())
                .ids(replica.lastVoters())
                .ids(replica.silentHosts())
                .int64(replica.commit())
                .int64(replica.lastIndex())
                .int64(group.timers())
                .int64(group.keys())
                .toByteArray();
    }

    public static Content decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        long id = in.int64("id");
        List<Member> hosts = MemberList.readMembers(in);
        List<ReplicaReport> replicas = in.list("groups", each -> readReplica(new ByteReader(each.bytes("group"))));
        List<Assigned> assigned =
                in.list("assigned", each -> new Assigned(each.text("name"), each.int32("replicas"), each.ids("hosts")));
        return new Content(id, hosts, replicas, assigned);
    }

    private static ReplicaReport readReplica(ByteReader in) throws MalformedException {
        String name = in.text("name");
        String type = in.text("type");
        long clusterId = in.int64("clusterId");
        GroupStatus.State state = readState(in);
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
                warnings,
                unreadyReason,
                timers,
                keys);
        return new ReplicaReport(status, lastVoters, silentHosts, storedCommit, lastIndex);
    }

    private static GroupStatus.State readState(ByteReader in) throws MalformedException {
        int number = in.int8("state");
        ByteReader.require(number < STATES.size(), "state", number + " is not known here");
        return STATES.get(number);
    }
}
