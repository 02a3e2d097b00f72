package dev.coracle.entities.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Task;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import dev.coracle.testsupport.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Charges payments at an HTTP provider from three host processes. The provider kills a host that is waiting for its response,
 * so each kill hits a leader between a charge and the commit of its outcome. The last kill hits all hosts.
 */
@Tag("long")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PaymentsUnderKillTest {
    private static final List<Integer> HOSTS = List.of(0, 1, 2);
    private static final int ROUNDS = 2;
    private static final int PAYMENTS_PER_ROUND = 60;
    private static final Task<Payment, Long> CHARGE = Task.of("charge", Long.class);
    private static final EntityType<Payment> PAYMENTS =
            EntityType.of("payments", Payment.class, Request.class).task(CHARGE);

    /** A payment, with the idempotency key of each settlement that has taken effect. */
    record Payment(List<String> settlements) {}

    sealed interface Request {}

    record Pay(boolean rollsBack) implements Request, Command<Payment, Void> {
        @Override
        public Void run(Entity<Payment> payment) {
            payment.create(new Payment(List.of()));
            payment.start("charge", CHARGE, 100L);
            if (rollsBack) {
                throw new Refusal("rolled-back", "this payment must not be charged");
            }
            return null;
        }
    }

    record Settle(String idempotencyKey) implements Request, Command<Payment, Void> {
        @Override
        public Void run(Entity<Payment> payment) {
            payment.set(new Payment(Stream.concat(payment.state().settlements.stream(), Stream.of(idempotencyKey))
                    .toList()));
            return null;
        }
    }

    /** The main class of a host, which runs until its input ends. */
    public static final class Host {
        /** The arguments are the directory, the host's number, the provider's port, and the addresses of all hosts. */
        public static void main(String[] arguments) throws Exception {
            List<String> addresses = List.of(arguments).subList(3, arguments.length);
            RaftHostBuilder builder = PAYMENTS.addTo(RaftHost.builder(), 3)
                    .founders(addresses.toArray(String[]::new))
                    .raftAddress(addresses.get(Integer.parseInt(arguments[1])))
                    .dataDirectory(Path.of(arguments[0]))
                    .segmentBytes(1 << 20);
            EntityHost.of(builder).handler(CHARGE, (cents, attempt) -> {
                String path = String.join("/", arguments[1], attempt.entityKey(), attempt.idempotencyKey());
                var connection = (HttpURLConnection) URI.create("http://127.0.0.1:" + arguments[2] + "/" + path)
                        .toURL()
                        .openConnection(Proxy.NO_PROXY);
                connection.getInputStream().close(); // Throws unless the charge has succeeded.
                return new Settle(attempt.idempotencyKey());
            });
            RaftHost host = builder.start();
            try (host) {
                System.in.readAllBytes();
            }
        }
    }

    /** A kill that the provider performs during a later request. */
    private static final class Kill {
        final CompletableFuture<List<Integer>> victims = new CompletableFuture<>();
        final boolean hitsAll;
        int requestsLeft;

        Kill(int requests, boolean hitsAll) {
            requestsLeft = requests;
            this.hitsAll = hitsAll;
        }
    }

    @TempDir
    Path folder;

    private final long seed = Long.getLong("coracle.seed", 1);
    private final List<String> addresses = Ports.addresses(HOSTS.size());
    private final Map<Integer, Process> processes = new ConcurrentHashMap<>();

    /** The idempotency keys of all requests that the provider has received, by payment. */
    private final Map<String, List<String>> charges = new ConcurrentHashMap<>();

    private final List<String> interruptedPayments = new CopyOnWriteArrayList<>();
    private volatile Kill kill;
    private HttpServer provider;

    @Test
    void everyCommittedPaymentIsChargedUnderOneKeyAndSettledOnce() throws IOException {
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        provider = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        provider.createContext("/", this::charge);
        provider.start();
        HOSTS.forEach(this::start);
        try (HostClient client = HostClient.builder()
                .addresses(addresses)
                .requestTimeout(Await.TIMEOUT)
                .open()) {
            Entities<Payment> payments = Entities.of(client, PAYMENTS);
            List<String> committed = new ArrayList<>();
            for (int round = 1; round <= ROUNDS; round++) {
                kill = new Kill(1 + random.nextInt(PAYMENTS_PER_ROUND / 2), round == ROUNDS);
                CompletableFuture<Void> restarted = kill.victims.thenAcceptAsync(hosts -> hosts.forEach(this::start));
                // Keep ten calls in flight, so that the kill also hits calls.
                List<CompletableFuture<?>> calls = new ArrayList<>();
                for (int i = 0; i < PAYMENTS_PER_ROUND; i++) {
                    String key = round + "-" + i;
                    boolean rollsBack = random.nextInt(10) == 0;
                    calls.add(pay(payments.of(key), new Pay(rollsBack), /* attempts= */ 10));
                    if (!rollsBack) {
                        committed.add(key);
                    }
                    if (i >= 10) {
                        calls.get(i - 10).join();
                    }
                }
                calls.forEach(CompletableFuture::join);
                restarted.join();
            }

            Await.untilAsserted(
                    () -> assertThat(list(payments).values()).noneMatch(payment -> payment.settlements.isEmpty()));
            Map<String, Payment> expected = new HashMap<>();
            charges.forEach((payment, keys) ->
                    expected.put(payment, new Payment(keys.stream().distinct().toList())));
            assertThat(list(payments)).containsOnlyKeys(committed).isEqualTo(expected);
            assertThat(expected.values()).doesNotHaveDuplicates().allMatch(payment -> payment.settlements.size() == 1);
            assertThat(interruptedPayments)
                    .hasSize(ROUNDS)
                    .allMatch(payment -> charges.get(payment).size() > 1);
        }
    }

    /** Retries a failed call, because a busy machine can make a leader look hung. */
    private static CompletableFuture<Void> pay(EntityRef<Payment> payment, Pay command, int attempts) {
        return payment.call(command, Once.key("pay")).exceptionallyComposeAsync(failure -> {
            if (command.rollsBack && Refusal.in(failure).isPresent()) {
                return CompletableFuture.completedFuture(null);
            }
            return attempts > 1 ? pay(payment, command, attempts - 1) : CompletableFuture.failedFuture(failure);
        });
    }

    private static Map<String, Payment> list(Entities<Payment> payments) {
        Map<String, Payment> all = new HashMap<>();
        payments.list("", 1000).join().entries().forEach(entry -> all.put(entry.key(), entry.value()));
        return all;
    }

    /** Records a charge, and then may kill the caller or report a failure. Runs on the provider's only thread. */
    private void charge(HttpExchange exchange) throws IOException {
        String[] path = exchange.getRequestURI().getPath().split("/", -1);
        String payment = path[2];
        List<String> keys = charges.computeIfAbsent(payment, absent -> new CopyOnWriteArrayList<>());
        keys.add(path[3]);
        Kill planned = kill;
        if (--planned.requestsLeft == 0) {
            List<Integer> victims = planned.hitsAll ? HOSTS : List.of(Integer.parseInt(path[1]));
            victims.forEach(host -> processes.get(host).toHandle().destroyForcibly());
            victims.forEach(host -> processes.get(host).onExit().join());
            interruptedPayments.add(payment);
            planned.victims.complete(victims);
        }
        boolean fails = keys.size() == 1 && Math.floorMod(payment.hashCode() + seed, 7) == 0;
        try (exchange) {
            exchange.sendResponseHeaders(fails ? 503 : 204, -1);
        }
    }

    private void start(int host) {
        List<String> command = Jvm.small("-Xmx128m", "-Djava.io.tmpdir=" + folder)
                .command(
                        Host.class,
                        folder.resolve("host" + host).toString(),
                        "" + host,
                        "" + provider.getAddress().getPort());
        command.addAll(addresses);
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            processes.put(host, process);
            new Thread(() -> process.inputReader().lines().forEach(line -> System.out.println(host + ": " + line)))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @AfterEach
    void stopAll() {
        provider.stop(0);
        processes.values().forEach(process -> {
            process.toHandle().destroyForcibly();
            process.onExit().join();
        });
    }
}
