package dev.coracle.internal.hosts.client;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.management.backup.SnapshotDownloadStream;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.transport.tcp.CallException;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The result of asking each host for its local copy of the catalogue of groups. Unlike a normal read of the catalogue,
 * this works without a quorum.
 *
 * @param latest the most recent copy, or null if no host returned one. Also null if every group needs a majority of the
 *     hosts, because the copy would then not help to reach any group without a quorum
 * @param majorityRuns whether enough hosts responded to elect a leader
 */
record GroupCataloguePollResult(@Nullable GroupCatalogueState latest, boolean majorityRuns) {
    private static final Duration MAX_WAIT = Duration.ofSeconds(3);

    private record Answer(
            boolean runs, long applied, @Nullable GroupCatalogueState state) {}

    /**
     * Concurrently asks the hosts at the given addresses for their copies of the cluster's catalogue of groups. Blocks
     * until each host has responded or timed out.
     */
    static GroupCataloguePollResult ask(MemberAdminClient calls, MembersReply found, Map<Long, String> addresses)
            throws IOException {
        Duration limit = Collections.min(List.of(MAX_WAIT, calls.timeout().dividedBy(2)));
        Map<Long, CompletableFuture<Answer>> answers = new TreeMap<>();
        addresses.forEach((host, address) -> answers.put(
                host,
                calls.run(
                        calls.timeout(),
                        () -> calls.call(found.clusterId(), address, HostRpcs.KNOWN_CATALOGUE, VoidResult.DONE, limit)
                                .thenApply(known -> new Answer(true, known.applied(), known.catalogue()))
                                .exceptionally(error -> new Answer(
                                        RpcClientUtils.is(CallException.Kind.REFUSED, error)
                                                && !RpcClientUtils.isOtherCluster(error),
                                        0,
                                        null)))));
        List<Long> voters = found.list().members().stream()
                .filter(host -> host.role() != Member.Role.LEARNER)
                .map(Member::id)
                .toList();
        Answer latest = new Answer(false, 0, null);
        int running = 0;
        for (Map.Entry<Long, CompletableFuture<Answer>> host : answers.entrySet()) {
            Answer answer = SnapshotDownloadStream.await(host.getValue());
            latest = answer.applied > latest.applied ? answer : latest;
            running += answer.runs && voters.contains(host.getKey()) ? 1 : 0;
        }
        return new GroupCataloguePollResult(latest.state, running > voters.size() / 2);
    }
}
