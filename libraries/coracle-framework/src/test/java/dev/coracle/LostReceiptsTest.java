package dev.coracle;

import static dev.coracle.testsupport.Await.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.foundation.world.Network;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.effects.DeliverMessagesTask;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A group whose messages arrive, but which never gets the replies to their deliveries. */
@Tag("slow")
@Timeout(120)
class LostReceiptsTest {
    private static final GroupType<String, Long, Scripted> TYPE = Scripted.TYPE.replicas(1);

    @ParameterizedTest
    @CsvSource({"refuse, returned by b: not after 0", "send a - thanks, thanks"})
    void aDeletionDoesNotReturnAMessageThatWasReturnedOrAnswered(String message, String answer, @TempDir Path directory)
            throws Exception {
        Hosts hosts = new Hosts(directory).withShortElectionTimeout();
        List<Member> members = List.of(Member.voter(1, hosts.address(1)), Member.voter(2, hosts.address(2)));
        try (RaftHost first = configured(hosts.alone(1), members).start(losingReceipts());
                RaftHost second = configured(hosts.alone(2), members).start()) {
            List.of(first, second)
                    .forEach(host -> host.awaitLeaders(Hosts.PATIENCE).join());
            first.create("a", TYPE).join();
            first.create("b", TYPE).join();
            until(
                    "each host has one group",
                    () -> first.replica("a").isPresent() && second.replica("b").isPresent());
            RaftClient<String, Long> sender = first.client("a", TYPE);
            sender.propose("send b - " + message).join();
            until("the answer", () -> sender.query(answer).join() == 1);

            first.delete("b").join();

            until("nothing is pending", () -> {
                EffectsStatus status = first.replica("a").orElseThrow().effectsStatus();
                return status.backlogs().isEmpty() && status.timers() == 0;
            });
            assertThat(sender.query("returned by b: the group was deleted").join())
                    .isZero();
        }
    }

    /** The groups are placed as expected only if both hosts answer within an election timeout, so that is long. */
    private static RaftHostBuilder configured(RaftHostBuilder host, List<Member> members) {
        return host.members(members).type(TYPE).tickInterval(Duration.ofMillis(200));
    }

    private static World losingReceipts() {
        World real = World.real();
        return new World(
                real.clock(),
                real.disk(),
                real.random(),
                real.threads(),
                losingReceipts(World.Networks.class, real.networks()));
    }

    private static <T> T losingReceipts(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    Object result;
                    try {
                        result = method.invoke(real, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                    if (result instanceof CompletableFuture
                            && Arrays.asList(arguments).contains(DeliverMessagesTask.RPC.number())) {
                        return new CompletableFuture<byte[]>();
                    }
                    return result instanceof Network network ? losingReceipts(Network.class, network) : result;
                }));
    }
}
