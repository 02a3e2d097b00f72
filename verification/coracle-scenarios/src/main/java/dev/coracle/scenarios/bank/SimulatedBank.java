package dev.coracle.scenarios.bank;

import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.effects.Event;
import dev.coracle.effects.Once;
import dev.coracle.effects.Publisher;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.scenarios.operations.AdminOperationListener;
import dev.coracle.scenarios.operations.ApplicationRelease;
import dev.coracle.scenarios.operations.ApplicationUnderTest;
import dev.coracle.scenarios.operations.TestClusterMachines;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * A simulated bank with one account in each Raft group. Customers make immediate and scheduled payments, and retry
 * their requests with idempotency keys.
 */
public final class SimulatedBank implements ApplicationUnderTest {
    private static final String SHARDS = "accounts";
    private static final int MAX_DELAY_TICKS = 25;

    /** One in this many event batches is stored by the receiver but reported as failed, which forces a redelivery. */
    private static final int FAILING_BATCH = 20;

    private record Request(String group, Command command, Once key) {}

    private final Function<BankBusinessLogic, AccountStateMachine> accounts;
    private final int snapshotEntries;
    private final int tickMillis;
    private final BankInvariantChecker audit;
    private final GroupType<Command, List<Booking>, AccountStateMachine> clientType;
    private final Set<String> outages = ConcurrentHashMap.newKeySet();
    private final AtomicInteger payments = new AtomicInteger();
    private final AtomicInteger batches = new AtomicInteger();

    /** The requests made so far, kept for retries. Accessed only by {@link #request}. */
    private final List<Request> requests = new ArrayList<>();

    private volatile int newestVersion;

    public SimulatedBank(
            TestClusterMachines site,
            Function<BankBusinessLogic, AccountStateMachine> accounts,
            SplittableRandom random) {
        this.accounts = accounts;
        // Vary the snapshot interval: some bugs appear only when the log is replayed, and others only after a snapshot.
        snapshotEntries = random.nextBoolean() ? 10_000 : 40 + random.nextInt(100);
        tickMillis = (int) site.tick().toMillis();
        audit = new BankInvariantChecker(site::note);
        clientType = typeOf(new ApplicationRelease(0, 0, 0));
    }

    private GroupType<Command, List<Booking>, AccountStateMachine> typeOf(ApplicationRelease release) {
        return GroupType.<Command, List<Booking>, AccountStateMachine>of(
                        BankBusinessLogic.TYPE,
                        group -> accounts.apply(new BankBusinessLogic(release)),
                        BankBusinessLogic.COMMANDS,
                        Booking.LIST)
                .commandVersion(command -> command instanceof Command.Pay pay ? pay.version() : 0)
                .replicas(3)
                .snapshotEntries(snapshotEntries)
                .catchUpEntries(10)
                .keepKeys(Duration.ofDays(1));
    }

    @Override
    public List<String> declaredGroups() {
        return List.of(SHARDS + "/0", SHARDS + "/1");
    }

    @Override
    public List<String> tenants() {
        return List.of("ann", "bob", "eve");
    }

    @Override
    public String type() {
        return BankBusinessLogic.TYPE;
    }

    @Override
    public void configure(RaftHostBuilder host, ApplicationRelease release) {
        newestVersion = release.version();
        GroupType<Command, List<Booking>, AccountStateMachine> type = typeOf(release);
        host.shards(SHARDS, type, declaredGroups().size())
                .type(type)
                .publisher(BankBusinessLogic.BOOKINGS, Publisher.blocking(this::publish))
                .publisher(BankBusinessLogic.NOTICES, Publisher.blocking(notices -> {}));
    }

    private void publish(List<Event<Booking>> events) throws IOException {
        if (outages.contains(events.get(0).group())) {
            throw new IOException("the receiver is down");
        }
        audit.onEvents(events);
        if (batches.incrementAndGet() % FAILING_BATCH == 0) {
            throw new IOException("the receiver's answer is lost");
        }
    }

    @Override
    public void onReplica(World.Replica replica, StateMachine<?, ?> machine, boolean isDamaged) {
        BankBusinessLogic teller = ((AccountStateMachine) machine).teller();
        teller.onStart(audit.onReplica(replica), isDamaged);
    }

    @Override
    public CompletableFuture<?> request(HostClient hosts, List<String> groups, SplittableRandom random) {
        if (!requests.isEmpty() && random.nextInt(4) == 0) {
            int age = random.nextInt(random.nextInt(4) == 0 ? requests.size() : Math.min(5, requests.size()));
            Request old = requests.get(requests.size() - 1 - age);
            return send(
                    hosts,
                    old.command instanceof Command.Order order && random.nextBoolean()
                            ? new Request(
                                    old.group, new Command.Cancel(order.payment()), Once.key("cancel " + old.key.key()))
                            : old);
        }
        // Sometimes pay one of the groups that are created at run time (tenants). Such a group may not exist, or may be
        // only partly created.
        List<String> recipients = random.nextInt(4) == 0 ? tenants() : groups;
        String to = recipients.get(random.nextInt(recipients.size()));
        List<String> senders =
                groups.stream().filter(group -> !group.equals(to)).toList();
        PaymentRequest payment = new PaymentRequest(payments.incrementAndGet(), to, 1 + random.nextInt(100), 0);
        Command command = random.nextInt(3) == 0
                ? new Command.Order(payment, random.nextInt(MAX_DELAY_TICKS * tickMillis))
                : new Command.Pay(payment, random.nextInt(4) == 0 ? newestVersion : 0);
        Request request = new Request(senders.get(random.nextInt(senders.size())), command, keyOf(payment));
        requests.add(request);
        return send(hosts, request);
    }

    @Override
    public CompletableFuture<?> provoke(HostClient hosts, String sender, String recipient, int bug) {
        PaymentRequest payment = new PaymentRequest(payments.incrementAndGet(), recipient, 13, bug);
        return send(hosts, new Request(sender, new Command.Pay(payment, 0), keyOf(payment)));
    }

    @Override
    public CompletableFuture<?> sendUnwanted(HostClient hosts, String sender, String tenant) {
        PaymentRequest payment = new PaymentRequest(payments.incrementAndGet(), tenant, 10, 0);
        return send(hosts, new Request(sender, new Command.Pay(payment, 0), keyOf(payment)));
    }

    private static Once keyOf(PaymentRequest payment) {
        return Once.key("payment " + payment.number());
    }

    private CompletableFuture<?> send(HostClient hosts, Request request) {
        return hosts.client(request.group, clientType)
                .propose(request.command, request.key)
                .thenAccept(audit::onAcknowledged);
    }

    @Override
    public void setOutage(String group, boolean isDown) {
        var unused = isDown ? outages.add(group) : outages.remove(group);
    }

    @Override
    public AdminOperationListener reports() {
        return audit;
    }

    @Override
    public CompletableFuture<?> read(HostClient hosts, String group) {
        return hosts.client(group, clientType)
                .query(new Command.Read())
                .thenAccept(journal -> audit.onRead(group, journal));
    }

    @Override
    public List<String> audit() {
        return audit.run();
    }

    @Override
    public List<String> findings() {
        return audit.findings();
    }
}
