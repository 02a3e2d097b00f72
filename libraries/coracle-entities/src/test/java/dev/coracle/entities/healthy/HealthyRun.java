package dev.coracle.entities.healthy;

import static dev.coracle.entities.healthy.Shop.ORDERS;
import static dev.coracle.entities.healthy.Shop.SHIPMENTS;
import static dev.coracle.entities.healthy.Shop.WALLETS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupStatus;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.PlacementStatus;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.healthy.Shop.Credit;
import dev.coracle.entities.healthy.Shop.CreditByMessage;
import dev.coracle.entities.healthy.Shop.CreditByTimer;
import dev.coracle.entities.healthy.Shop.Wallet;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Takes the correct application {@link Shop} through ordinary events under load, and checks that no safeguard harms it. The run fails if a
 * replica stops or keeps a warning, a request or a creation is refused, a message is returned, a command class is paused, or a leader change holds up more than one
 * timer or message of its shard.
 */
final class HealthyRun implements AutoCloseable {
    /** The simulated or real machines of the hosts, which are numbered from 0. */
    interface Machines {
        /** The founders of the cluster: one more than a group has replicas, so that replicas can move. */
        List<Member> members();

        /** The world of the client. */
        World world();

        /** Begins to start a host. */
        void start(int host, Shop shop);

        /** Closes a host, and waits until its process has ended. */
        void stop(int host);

        void kill(int host);

        /** Suspends a host's process for the given time, and returns immediately. */
        void pause(int host, Duration time);

        /** Makes all hosts begin or cease to fill their heaps with garbage. */
        void setGarbage(boolean produced);

        void letTimePass(Duration time);

        /** How long a timer must run, so that a fault can hit a batch of them. */
        Duration timerDuration();
    }

    static final int HOSTS = 4;
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final Duration STEP = Duration.ofMillis(50);
    private static final Duration PAUSE = Duration.ofSeconds(3);
    private static final int TIMERS = 100;
    private static final int PAYMENTS = 1_200;
    private static final int CREATIONS = 6;
    private static final int NONE = -1;
    private static final List<String> SHARDS = IntStream.range(0, Shop.SHARDS)
            .mapToObj(index -> WALLETS.name() + "/" + index)
            .toList();
    private static final List<String> GROUPS =
            Stream.concat(Stream.of(ORDERS, SHIPMENTS), SHARDS.stream()).toList();

    private final Machines machines;
    private final Random random;
    private final HostClient client;
    private final Shop clientShop = new Shop(1, 0);
    private final List<CompletableFuture<?>> requests = new ArrayList<>();

    /** The highest term seen in each group. */
    private final Map<String, Long> terms = new HashMap<>();

    /** The value of {@link #terms} when the cluster was last idle. */
    private Map<String, Long> idleTerms = Map.of();

    /** What the last inspection has found unfinished, by host or group. */
    private final Map<String, Object> unfinished = new TreeMap<>();

    private Entities<Wallet> wallets;
    private EntityAdmin admin;
    private String event = "the first start";
    private int absentHost = NONE;
    private int version = 1;
    private int starts;
    private long credits;
    private long orders;

    HealthyRun(Machines machines, long seed) {
        System.out.println("HealthyRun: seed " + seed);
        this.machines = machines;
        random = new Random(seed);
        client = FrameworkAccess.get()
                .open(
                        HostClient.builder()
                                .addresses(machines.members().stream()
                                        .map(Member::address)
                                        .toList())
                                .requestTimeout(PATIENCE),
                        machines.world());
    }

    /** Performs each event once, in a random order. */
    void run() {
        IntStream.range(0, HOSTS).forEach(this::start);
        await(
                "the groups exist",
                () -> answer(client.placement())
                        .filter(placement -> placement.groups().size() == GROUPS.size() && placement.isSettled())
                        .isPresent());
        wallets = Entities.of(client, WALLETS);
        admin = EntityAdmin.of(client, WALLETS.name());
        awaitIdle();
        List<Map.Entry<String, Runnable>> events = new ArrayList<>(List.of(
                Map.entry("a restart", () -> restart(random.nextInt(HOSTS))),
                Map.entry("a kill of a new leader", this::killNewLeader),
                Map.entry("a pause of a new leader", this::pauseNewLeader),
                Map.entry("moves", this::moveReplicas),
                Map.entry("creations beside garbage", this::createGroups),
                Map.entry("a redeployment", this::redeploy)));
        Collections.shuffle(events, random);
        for (Map.Entry<String, Runnable> next : events) {
            event = next.getKey();
            System.out.println("HealthyRun: " + event + " at " + now());
            serveFor(Duration.ofMillis(random.nextInt(500)));
            next.getValue().run();
            awaitIdle();
            checkOutcome();
        }
        GROUPS.forEach(group -> assertThat(
                        retry(() -> client.verify(group, PATIENCE)).problems())
                .as(group)
                .isEmpty());
    }

    private void start(int host) {
        machines.start(host, new Shop(version, starts++));
        absentHost = NONE;
    }

    private void restart(int host) {
        absentHost = host;
        machines.stop(host);
        serveFor(Duration.ofMillis(200));
        start(host);
        serveUntil(
                "host " + host + " is back", () -> unfinished.keySet().stream().allMatch(GROUPS::contains));
    }

    private void redeploy() {
        version++;
        IntStream.range(0, HOSTS).forEach(this::restart);
    }

    private void killNewLeader() {
        String shard = pick(SHARDS);
        absentHost = awaitLeaderRunningInheritedTimers(shard);
        machines.kill(absentHost);
        // No message to this wallet was running, so none may be delayed, however long the host stays down.
        for (int i = 0; i < PAYMENTS; i++) {
            credit("payer", new CreditByMessage("merchant"));
            if (i % 100 == 99) {
                awaitResponses();
            }
        }
        serveUntil(
                "the other hosts run the timers and messages",
                () -> answer(wallets.of("merchant").find())
                                .flatMap(wallet -> wallet)
                                .equals(Optional.of(new Wallet(PAYMENTS, 0)))
                        && timers(shard) <= leaderChanges(shard));
        start(absentHost);
    }

    private void pauseNewLeader() {
        absentHost = awaitLeaderRunningInheritedTimers(pick(SHARDS));
        machines.pause(absentHost, PAUSE);
        serveFor(PAUSE);
        absentHost = NONE;
    }

    /** Schedules timers, transfers the shard's leadership, and returns the new leader's number once it has run some of them. */
    private int awaitLeaderRunningInheritedTimers(String shard) {
        List<Long> hosts = hostsOf(shard);
        Collections.shuffle(hosts, random);
        retry(() -> client.transferLeadership(shard, hosts.get(0)));
        await("earlier timers have run", () -> timers(shard) == 0);
        Instant due = now().plusSeconds(2);
        Credit credit = new Credit(machines.timerDuration().toNanos());
        var shards = client.shards(WALLETS.name(), WALLETS.groupType());
        IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "saver" + i)
                .filter(key -> shards.indexOf(key) == SHARDS.indexOf(shard))
                .limit(TIMERS)
                .forEach(key -> credit(key, new CreditByTimer("interest", due, credit)));
        awaitResponses();
        retry(() -> client.transferLeadership(shard, hosts.get(1)));
        int left = TIMERS - 1 - random.nextInt(TIMERS / 4);
        await("the timers are due", () -> now().plus(STEP).isAfter(due));
        await("the new leader runs timers", Duration.ofMillis(1), () -> timers(shard) <= left);
        return hosts.get(1).intValue() - 1;
    }

    private void moveReplicas() {
        for (String group : List.of(ORDERS, pick(SHARDS))) {
            List<Long> hosts = hostsOf(group);
            long source = pick(hosts);
            long target = machines.members().stream()
                    .map(Member::id)
                    .filter(id -> !hosts.contains(id))
                    .findFirst()
                    .orElseThrow();
            retry(() -> client.move(group, source, target));
            serveUntil(group + " has moved", () -> retry(client::placement).isSettled());
        }
    }

    private void createGroups() {
        machines.setGarbage(true);
        for (int i = 0; i < CREATIONS; i++) {
            String name = "tenant" + i;
            serveFor(Duration.ofMillis(300));
            retry(() -> client.create(name, ORDERS));
            retry(() -> client.delete(name));
        }
        machines.setGarbage(false);
    }

    private void serveFor(Duration time) {
        Instant end = now().plus(time);
        serveUntil("time passes", () -> !now().isBefore(end));
    }

    /** Keeps sending requests and inspecting the cluster until the condition holds. */
    private void serveUntil(String what, BooleanSupplier condition) {
        await(what, () -> {
            inspect();
            if (requests.size() < 20) {
                String customer = "customer" + random.nextInt(10);
                credit(customer, new CreditByMessage("customer" + random.nextInt(10)));
                credit(customer, new CreditByTimer("bonus" + credits, now().plusMillis(200), new Credit(0)));
                long order = orders++;
                requests.add(propose(ORDERS, "place " + order).thenCompose(placed -> propose(ORDERS, "pay " + order)));
            }
            return condition.getAsBoolean();
        });
    }

    private void awaitResponses() {
        await("all requests have a response", () -> requests.stream().allMatch(CompletableFuture::isDone));
    }

    private void awaitIdle() {
        await("all work is done and no replica has a warning", () -> {
            inspect();
            return requests.isEmpty() && unfinished.isEmpty();
        });
        idleTerms = Map.copyOf(terms);
    }

    /** Fails if a safeguard has fired, and updates {@link #unfinished}. */
    private void inspect() {
        List<CompletableFuture<?>> done =
                requests.stream().filter(CompletableFuture::isDone).toList();
        done.forEach(CompletableFuture::join);
        requests.removeAll(done);
        assertThat(retry(admin::paused)).as("classes paused after %s", event).isEmpty();
        unfinished.clear();
        Map<String, EffectsStatus> effects = new TreeMap<>();
        GROUPS.forEach(
                group -> effects.put(group, retry(() -> client.effects(group).status())));
        for (int host = 0; host < HOSTS; host++) {
            if (host != absentHost) {
                inspectHost(machines.members().get(host));
            }
        }
        effects.forEach((group, status) -> {
            assertThat(status.returned())
                    .as("messages returned to %s after %s", group, event)
                    .isZero();
            assertThat(status.parked())
                    .as("work parked in %s after %s", group, event)
                    .isLessThanOrEqualTo(leaderChanges(group));
            if (status.timers() + status.parked() + status.waitingMessages() > 0
                    || !status.backlogs().isEmpty()) {
                unfinished.put(group, status);
            }
        });
    }

    private void inspectHost(Member host) {
        var status = answer(client.status(host));
        if (status.isEmpty() || status.get().groups().isEmpty()) {
            unfinished.put("host " + host.id(), "no response");
            return;
        }
        for (GroupStatus replica : status.get().groups()) {
            String name = replica.name() + " on host " + host.id();
            assertThat(replica.state())
                    .as("%s after %s: %s", name, event, replica.problem())
                    .isNotEqualTo(GroupStatus.State.STOPPED);
            assertThat(replica.warnings())
                    .as("warnings of %s after %s", name, event)
                    .noneMatch(warning -> warning.contains("effects"));
            terms.merge(replica.name(), replica.term(), Math::max);
            if (replica.state() != GroupStatus.State.RUNNING
                    || !replica.unreadyReason().isEmpty()
                    || !replica.warnings().isEmpty()) {
                unfinished.put(name, replica);
            }
        }
    }

    /** Counts from the terms, because a busy machine can cause elections of its own. */
    private long leaderChanges(String group) {
        return terms.getOrDefault(group, 0L) - idleTerms.getOrDefault(group, 0L);
    }

    /** Checks that every acknowledged request has taken effect exactly once. */
    private void checkOutcome() {
        List<Wallet> all = retry(() -> wallets.list("", 1000)).values();
        assertThat(all).as("wallets after %s", event).allMatch(wallet -> wallet.refunds() == 0);
        // A message may have passed from one group to another between the two reads of an inspection.
        await(
                credits + " credits and " + orders + " shipments",
                () -> credits
                                == retry(() -> wallets.list("", 1000)).values().stream()
                                        .mapToLong(Wallet::credits)
                                        .sum()
                        && orders == retry(() -> propose(SHIPMENTS, "read")));
    }

    private void credit(String key, Command<Wallet, ?> command) {
        requests.add(wallets.of(key).call(command, Once.key("credit" + credits++)));
    }

    private CompletableFuture<Long> propose(String group, String command) {
        var proposer = client.client(group, clientShop.orders());
        return command.equals("read") ? proposer.propose(command) : proposer.propose(command, Once.key(command));
    }

    private long timers(String group) {
        return retry(() -> client.effects(group).status()).timers();
    }

    private List<Long> hostsOf(String group) {
        return new ArrayList<>(retry(client::placement).groups().stream()
                .filter(each -> each.name().equals(group))
                .map(PlacementStatus.Group::hosts)
                .findFirst()
                .orElseThrow());
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private Instant now() {
        return Instant.ofEpochMilli(machines.world().timeMillis());
    }

    private void await(String what, BooleanSupplier condition) {
        await(what, STEP, condition);
    }

    private void await(String what, Duration interval, BooleanSupplier condition) {
        Instant deadline = now().plus(PATIENCE);
        while (!condition.getAsBoolean()) {
            assertThat(now())
                    .as("after %s: %s. Unfinished: %s", event, what, unfinished)
                    .isBefore(deadline);
            machines.letTimePass(interval);
        }
    }

    /** Retries a request of an operator, which a leader change may interrupt. A refusal because of the heap fails the run. */
    private <T> T retry(Supplier<CompletableFuture<T>> request) {
        Instant deadline = now().plus(PATIENCE);
        while (true) {
            try {
                return request.get().join();
            } catch (CompletionException e) {
                if (e.getMessage().contains("heap") || now().isAfter(deadline)) {
                    throw new AssertionError("a request fails after " + event, e.getCause());
                }
                machines.letTimePass(STEP);
            }
        }
    }

    private static <T> Optional<T> answer(CompletableFuture<T> request) {
        return Optional.ofNullable(request.exceptionally(failure -> null).join());
    }

    @Override
    public void close() {
        client.close();
    }
}
