package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testsupport.Await;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.options.WatchOption;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** etcd's own client for Java, on three processes whose leader is killed. */
@Tag("long")
@Timeout(180)
class JetcdTest {
    private final Map<String, Process> members = new LinkedHashMap<>();

    @TempDir
    Path folder;

    @AfterEach
    void killMembers() throws InterruptedException {
        for (Process member : members.values()) {
            member.destroyForcibly().waitFor();
        }
    }

    @Test
    void keysWatchesLeasesLocksAndElectionsOutlastTheLeader() throws Exception {
        startMembers();
        try (Client client = Client.builder()
                .endpoints(members.keySet().toArray(String[]::new))
                .build()) {
            long first = retried(() -> client.getKVClient().put(bytes("k"), bytes("before")))
                    .getHeader()
                    .getRevision();
            BlockingQueue<Long> revisions = new LinkedBlockingQueue<>();
            client.getWatchClient()
                    .watch(
                            bytes("k"),
                            WatchOption.builder().withRevision(first).build(),
                            response -> response.getEvents()
                                    .forEach(event ->
                                            revisions.add(event.getKeyValue().getModRevision())));
            long holder = retried(() -> client.getLeaseClient().grant(600)).getID();
            long heir = retried(() -> client.getLeaseClient().grant(600)).getID();
            LockResponse held = retried(() -> client.getLockClient().lock(bytes("lock"), holder));
            LeaderKey elected = retried(() -> client.getElectionClient().campaign(bytes("e"), holder, bytes("one")))
                    .getLeader();
            assertThat(revisions.take()).isEqualTo(first);

            members.get(leaderUrl(client)).destroyForcibly().waitFor();

            long second = retried(() -> client.getKVClient().put(bytes("k"), bytes("after")))
                    .getHeader()
                    .getRevision();
            // A put whose outcome was unknown may have made a revision of its own.
            Await.until(() -> {
                long revision = revisions.take();
                assertThat(revision).isGreaterThan(first);
                return revision == second;
            });
            assertThat(retried(() -> client.getLeaseClient().keepAliveOnce(holder))
                            .getTTL())
                    .isEqualTo(600);
            assertThat(retried(() -> client.getKVClient().get(held.getKey())).getCount())
                    .isEqualTo(1);
            CompletableFuture<LockResponse> waiting = client.getLockClient().lock(bytes("lock"), heir);
            retried(() -> client.getLockClient().unlock(held.getKey()));
            // The call may have gone to the killed member.
            LockResponse inherited = retried(() ->
                    waiting.isCompletedExceptionally() ? client.getLockClient().lock(bytes("lock"), heir) : waiting);
            assertThat(inherited.getHeader().getRevision()).isGreaterThan(second);
            retried(() -> client.getElectionClient().resign(elected));
            retried(() -> client.getElectionClient().campaign(bytes("e"), heir, bytes("two")));
            assertThat(retried(() -> client.getElectionClient().leader(bytes("e")))
                            .getKv()
                            .getValue())
                    .isEqualTo(bytes("two"));
            assertThat(retried(() -> client.getClusterClient().listMember()).getMembers())
                    .hasSize(3);
        }
    }

    private void startMembers() throws IOException {
        MemberProcess.start(folder, 3).forEach(member -> members.put("http://" + member.address(), member.process()));
    }

    private String leaderUrl(Client client) throws InterruptedException {
        while (true) {
            for (String url : members.keySet()) {
                StatusResponse status =
                        retried(() -> client.getMaintenanceClient().statusMember(url));
                if (status.getLeader() == status.getHeader().getMemberId()) {
                    return url;
                }
            }
        }
    }

    /** Repeats a request whose member was not available, as applications do. */
    private static <T> T retried(Supplier<CompletableFuture<T>> request) throws InterruptedException {
        while (true) {
            try {
                return request.get().get();
            } catch (ExecutionException e) {
                System.out.println("trying again after " + e.getCause());
            }
        }
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
