package dev.coracle.internal.management.identity;

import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The result of probing an address during bootstrap: the response to {@link CallKind#PRESENCE}, or the reason why there
 * is none.
 */
sealed interface BootstrapProbeResult {
    int EMPTY = 1;
    int MEMBER = 2;
    Duration TIMEOUT = Duration.ofSeconds(2);

    /** The cluster name and the addresses of the initial members with which a process was configured. */
    record Configuration(String clusterName, List<String> addresses) {
        void write(ByteWriter out) {
            writeTexts(out.text(clusterName), addresses);
        }

        static Configuration read(ByteReader in) throws MalformedException {
            return new Configuration(in.text("clusterName"), readTexts(in));
        }
    }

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
     * @param level the process's level; 0 if it is below 11
     */
    record Empty(Configuration configuration, String address, long incarnation, String objection, int level)
            implements BootstrapProbeResult {
        byte[] encode() {
            ByteWriter out = new ByteWriter().int8(EMPTY);
            configuration.write(out);
            return out.text(address)
                    .int64(incarnation)
                    .text(objection)
                    .int32(level)
                    .toByteArray();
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
     * @param foundingLevel see {@link ClusterIdentityFile#foundingLevel}
     */
    record InCluster(
            Configuration configuration,
            long clusterId,
            List<String> peers,
            List<Founder> founders,
            List<Long> removed,
            long uptimeMillis,
            boolean hasLeader,
            int foundingLevel)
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

        byte[] encode() {
            ByteWriter out = new ByteWriter().int8(MEMBER);
            configuration.write(out);
            writeTexts(out.int64(clusterId), peers);
            out.int32(founders.size());
            founders.forEach(founder -> out.text(founder.address()).int64(founder.incarnation()));
            return out.ids(removed)
                    .int64(uptimeMillis)
                    .bool(hasLeader)
                    .int32(foundingLevel)
                    .toByteArray();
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
        byte[] request = new ByteWriter().bool(decisive).toByteArray();
        return RpcClientUtils.send(caller, 0, address, CallKind.PRESENCE, request, TIMEOUT)
                .handle((reply, error) -> {
                    try {
                        return error == null
                                ? decode(reply)
                                : new Unknown(RpcClientUtils.text(error).replace(address + ": ", ""));
                    } catch (MalformedException e) {
                        return new Unreadable(String.valueOf(e.getMessage()));
                    }
                });
    }

    /** Decodes a response. Trailing bytes are ignored, so that later versions can add fields. */
    static BootstrapProbeResult decode(byte[] reply) throws MalformedException {
        ByteReader in = new ByteReader(reply);
        int type = in.int8("type");
        ByteReader.require(type == EMPTY || type == MEMBER, "type", type + " is not known here");
        Configuration configuration = Configuration.read(in);
        if (type == EMPTY) {
            return new Empty(
                    configuration, in.text("address"), in.int64("incarnation"), in.text("objection"), readLevel(in));
        }
        long clusterId = in.int64("clusterId");
        List<String> peers = readTexts(in);
        List<Founder> founders = new ArrayList<>();
        for (int i = in.count("founders", Integer.BYTES + Long.BYTES); i > 0; i--) {
            founders.add(new Founder(in.text("address"), in.int64("incarnation")));
        }
        return new InCluster(
                configuration,
                clusterId,
                peers,
                founders,
                in.ids("removed"),
                in.int64("uptime"),
                in.bool("hasLeader"),
                readLevel(in));
    }

    private static int readLevel(ByteReader in) throws MalformedException {
        return in.hasMore() ? in.int32("level") : 0;
    }

    private static void writeTexts(ByteWriter out, List<String> texts) {
        out.int32(texts.size());
        texts.forEach(out::text);
    }

    private static List<String> readTexts(ByteReader in) throws MalformedException {
        List<String> texts = new ArrayList<>();
        for (int i = in.count("addresses", Integer.BYTES); i > 0; i--) {
            texts.add(in.text("address"));
        }
        return texts;
    }
}
