package dev.coracle.internal.hosts.client;

import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.catalogue.GroupRestorePlan;
import dev.coracle.internal.management.backup.RestoredTerms;
import dev.coracle.internal.management.backup.SnapshotDownloadStream;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the first term of each group that an {@link OnlineRestoreClient} restores. Event IDs contain the term and
 * must keep increasing, so the new term must exceed every term of the replaced group. If that group was deleted, its
 * terms are unknown. For that case, the new term is also at least the hosts' current time in milliseconds. The methods
 * block the calling thread.
 */
final class RestoredGroupFirstTermSelector {
    private final MemberAdminClient calls;
    private final MembersReply hosts;
    private final World world;

    /** The highest term of any replica, by the cluster ID of its group. */
    private final Map<Long, Long> terms = new HashMap<>();

    private final Set<Long> answered = new HashSet<>();

    /** How many milliseconds the median of the hosts' clocks is ahead of the local clock. */
    private long aheadMillis;

    RestoredGroupFirstTermSelector(MemberAdminClient calls, MembersReply hosts, World world) {
        this.calls = calls;
        this.hosts = hosts;
        this.world = world;
    }

    /**
     * One host's clock offset and the terms of its replicas.
     *
     * @param aheadMillis how far the host's clock is ahead of this machine's, or null if the host did not report its
     *     time
     */
    private record Answer(@Nullable Long aheadMillis, List<Map.Entry<Long, Long>> terms) {}

    void ask() throws IOException {
        List<Answer> answers = new ArrayList<>();
        Map<Long, CompletableFuture<Answer>> asked = new TreeMap<>();
        hosts.list().members().forEach(host -> asked.put(host.id(), ask(host)));
        for (Map.Entry<Long, CompletableFuture<Answer>> host : asked.entrySet()) {
            try {
                answers.add(SnapshotDownloadStream.await(host.getValue()));
                answered.add(host.getKey());
            } catch (IOException silent) {
                // Skip the unresponsive host, although the terms of its replicas then stay unknown. This is safe
                // because a group is restored only if a majority of its replicas has responded.
            }
        }
        if (answers.isEmpty()) {
            throw new IOException("no host has reported the terms of its groups; try again");
        }
        answers.forEach(answer -> answer.terms.forEach(told -> terms.merge(told.getKey(), told.getValue(), Math::max)));
        List<Long> offsets = answers.stream()
                .flatMap(answer -> Stream.ofNullable(answer.aheadMillis))
                .sorted()
                .toList();
        aheadMillis = offsets.isEmpty() ? 0 : Math.max(0, offsets.get((offsets.size() - 1) / 2));
    }

    private CompletableFuture<Answer> ask(Member host) {
        RestoreStep.Call request = RestoreStep.TERMS.to(host.id(), new ByteWriter());
        return calls.run(
                calls.timeout(),
                () -> calls.call(hosts.clusterId(), host.address(), HostRpcs.RESTORE, request)
                        .thenApply(RpcClientUtils.decoding(host.address(), this::decode)));
    }

    private Answer decode(byte[] reply) throws MalformedException {
        ByteReader in = new ByteReader(reply);
        return new Answer(
                in.int64("time") - world.timeMillis(),
                in.list("replicas", each -> Map.entry(each.int64("clusterId"), each.int64("term"))));
    }

    boolean hasAnswered(long host) {
        return answered.contains(host);
    }

    /** Returns the lowest term with which the given restored group may start. */
    long above(GroupRestorePlan restorePlan) {
        return RestoredTerms.firstTerm(
                terms.getOrDefault(restorePlan.replaced(), 0L), world.timeMillis() + aheadMillis);
    }
}
