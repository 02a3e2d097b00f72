package dev.coracle.internal.management.identity;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The result of probing an address during bootstrap: the response to {@link #RPC}, or the reason why there
 * is none.
 */
sealed interface BootstrapProbeResult {
    WireFormat<Empty> EMPTY = fieldsOf(Empty.class);
    WireFormat<InCluster> IN_CLUSTER = fieldsOf(InCluster.class);

    /**
     * Asks whether the receiver's data directory is empty, or already belongs to a cluster. The request says whether
     * this is the final check, after which the caller may bootstrap a cluster that includes the receiver.
     */
    Rpc<Boolean, BootstrapProbeResult> RPC = Rpc.of(
            60,
            Role.MEMBER,
            Purpose.OPERATION,
            WireFormat.bool("decisive"),
            new WireFormat<>(BootstrapProbeResult::write, BootstrapProbeResult::read));

    Duration TIMEOUT = Duration.ofSeconds(2);

    /** The cluster name and the addresses of the initial members with which a process was configured. */
    record Configuration(String clusterName, List<String> addresses) {}

    /**
     * The address and data directory ID of one of a cluster's initial members. The member's ID is its position in the
     * list of initial members, starting at 1.
     */
    record Founder(String address, long incarnation) {}

    /**
     * The response of a process whose data directory holds no member.
     *
     * @param address the process's advertised address
     * @param incarnation the ID of the process's data directory
     * @param objection the reason why the process believes that a cluster already exists, or empty if it has none
     * @param statedLevel the process's level; absent if it is below 11
     */
    record Empty(
            Configuration configuration,
            String address,
            long incarnation,
            String objection,
            @Nullable Integer statedLevel)
            implements BootstrapProbeResult {
        int level() {
            return Objects.requireNonNullElse(statedLevel, 0);
        }
    }

    /**
     * The response of a process that is a member of a cluster.
     *
     * @param peers the last known addresses of the members
     * @param founders the cluster's initial members; empty unless the responding member is one of them
     * @param removed the IDs of the most recently removed members
     * @param uptimeMillis how long the member has been running
     * @param hasLeader whether the member knows a leader
     * @param statedLevel the {@linkplain ClusterIdentityFile#foundingLevel founding level}; absent if the member is below 11
     */
    record InCluster(
            Configuration configuration,
            long clusterId,
            List<String> peers,
            List<Founder> founders,
            List<Long> removed,
            long uptimeMillis,
            boolean hasLeader,
            @Nullable Integer statedLevel)
            implements BootstrapProbeResult {
        private static final int MAX_REMOVED = 1024;

        static InCluster of(
                ClusterIdentityFile file,
                List<String> configuredAddresses,
                Collection<Long> removed,
                long uptimeMillis,
                boolean hasLeader) {
            List<Founder> founders = new ArrayList<>();
            if (file.knowsAllFounders()) {
                for (Member first : file.firstMembers()) {
                    founders.add(new Founder(first.address(), file.confirmed().getOrDefault(first.id(), 0L)));
                }
            }
            return new InCluster(
                    new Configuration(file.clusterName(), configuredAddresses),
                    file.clusterId(),
                    file.peers().values().stream()
                            .filter(address -> !address.isEmpty())
                            .toList(),
                    founders,
                    removed.stream()
                            .skip(Math.max(0, removed.size() - MAX_REMOVED))
                            .toList(),
                    uptimeMillis,
                    hasLeader,
                    file.foundingLevel());
        }

        int foundingLevel() {
            return Objects.requireNonNullElse(statedLevel, 0);
        }
    }

    /** The result for a response that cannot be decoded, which may come from a member of another release. */
    record Unreadable(String reason) implements BootstrapProbeResult {}

    /** The result for an address that gave no response. */
    record Unknown(String reason) implements BootstrapProbeResult {}

    /**
     * Probes an address. The future never fails.
     *
     * @param decisive whether the caller may then bootstrap a cluster that includes the receiver
     */
    static CompletableFuture<BootstrapProbeResult> ask(Caller caller, String address, boolean decisive) {
        return RPC.call(caller, 0, address, decisive, TIMEOUT)
                .exceptionally(error -> RpcClientUtils.cause(error).getCause() instanceof MalformedException malformed
                        ? new Unreadable(String.valueOf(malformed.getMessage()))
                        : new Unknown(RpcClientUtils.text(error).replace(address + ": ", "")));
    }

    private static void write(BootstrapProbeResult result, ByteWriter out) {
        if (result instanceof Empty empty) {
            EMPTY.write(empty, out.int8(1));
        } else {
            IN_CLUSTER.write((InCluster) result, out.int8(2));
        }
    }

    private static BootstrapProbeResult read(ByteReader in) throws MalformedException {
        int type = in.int8("type");
        ByteReader.require(type == 1 || type == 2, "type", type + " is not known here");
        return type == 1 ? EMPTY.read(in) : IN_CLUSTER.read(in);
    }
}
