package dev.coracle.entities.simulation;

import static org.assertj.core.api.InstanceOfAssertFactories.type;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Event;
import dev.coracle.effects.Publisher;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.leader.CrossShardPoisonJobTracker;
import dev.coracle.entities.internal.shard.ShardGroupTypeFactory;
import dev.coracle.entities.internal.shard.ShardStateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.scenarios.operations.AdminOperationListener;
import dev.coracle.scenarios.operations.ApplicationRelease;
import dev.coracle.scenarios.operations.ApplicationUnderTest;
import dev.coracle.scenarios.operations.TestClusterMachines;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;

/** Two types of entities, with two shards each, as the application of the operators. In a third of the runs they have room for only a few messages. */
public final class EntityBank implements ApplicationUnderTest {
    /** Creates replicas, on the heap or on disk. */
    public interface Machines {
        ShardStateMachine create(EntityType<?> type, String group, CrossShardPoisonJobTracker hostSuspects);
    }

    private record Handles(Entities<Account> accounts, EntityAdmin admin) {}

    private final TestClusterMachines site;
    private final Machines shards;
    private final Random chance;
    private final boolean isTight;
    private final int snapshotEntries;
    private final Duration keyTime;
    private final Audit audit;
    private final Customers customers;
    private final World.Worker timers;
    private final Set<String> outages = ConcurrentHashMap.newKeySet();

    /** Kept for as long as their client, as an application would, or until their shards are created again. */
    private final Map<List<?>, CompletableFuture<Handles>> handles = new HashMap<>();

    private volatile int newestVersion;
    private volatile boolean declaresCards = true;

    /** @param seen gets the names of the cases that have occurred */
    public EntityBank(TestClusterMachines site, Machines shards, SplittableRandom random, Set<String> seen) {
        this.site = site;
        this.shards = shards;
        chance = new Random(random.nextLong());
        isTight = random.nextInt(3) == 0;
        snapshotEntries = random.nextBoolean() ? 10_000 : 60 + random.nextInt(200);
        keyTime = random.nextBoolean() ? Duration.ofDays(1) : site.tick().multipliedBy(300);

        audit = new Audit(site::note, keyTime, seen);
        customers = new Customers(audit, site.world().clock()::nanoTime, keyTime);
        timers = site.world().threads().worker("provider");
    }

    @Override
    public List<String> declaredGroups() {
        return Account.SHARDS;
    }

    @Override
    public List<String> tenants() {
        return List.of();
    }

    @Override
    public String type() {
        return Account.TYPE.name();
    }

    @Override
    public List<String> deletableShards() {
        return Account.shardsOf(Account.CARDS);
    }

    @Override
    public void setDeclared(boolean isDeclared) {
        declaresCards = isDeclared;
    }

    @Override
    public void configure(RaftHostBuilder host, ApplicationRelease release) {
        newestVersion = release.version();
        int fee = chance.nextInt(100);
        Function<Life, Rules> rules = life -> new Rules(
                release,
                fee,
                isTight ? 5 : 2,
                (int) site.tick().toMillis(),
                chance,
                audit,
                life,
                new AtomicLong(),
                new AtomicLong(),
                new AtomicInteger());
        TaskProvider provider = new TaskProvider(audit, chance, timers);
        EntityHost.of(host)
                .service(Integer.class, fee)
                .handler(Account.CHARGE, provider::handle)
                .handler(Account.NOTIFY, provider::handle);
        for (EntityType<Account> type : List.of(Account.TYPE.keepKeys(keyTime), Account.CARDS.keepKeys(keyTime))) {
            CrossShardPoisonJobTracker hostSuspects = new CrossShardPoisonJobTracker();
            var groups = ShardGroupTypeFactory.of(
                            type,
                            group -> new Witness(shards.create(type, group, hostSuspects), audit, rules, provider)
                                    .machine())
                    .snapshotEntries(snapshotEntries)
                    .catchUpEntries(10);
            groups = isTight ? groups.maxEffectBytes(1000) : groups;
            if (declaresCards || !Account.isCard(type.name())) {
                host.shards(type.name(), groups, Account.SHARDS_PER_TYPE);
            } else {
                host.type(groups);
            }
        }
        host.type(ShardGroupTypeFactory.of(
                        Account.NOWHERE,
                        group -> shards.create(Account.NOWHERE, group, new CrossShardPoisonJobTracker())))
                .publisher(Account.BOOKED, Publisher.blocking(this::publish));
    }

    private void publish(List<Event<Long>> events) throws IOException {
        if (outages.contains(events.get(0).group())) {
            throw new IOException("the receiver is down");
        }
        audit.onEvents(events);
        if (chance.nextInt(20) == 0) {
            throw new IOException("the receiver's answer is lost");
        }
    }

    @Override
    public void onReplica(World.Replica replica, StateMachine<?, ?> machine, boolean isDamaged) {
        ((Witness) Proxy.getInvocationHandler(machine)).onStart(replica, isDamaged);
    }

    private synchronized CompletableFuture<Handles> handlesOf(HostClient hosts, EntityType<Account> type) {
        return handles.compute(
                List.of(hosts, type.name(), Account.isCard(type.name()) ? audit.lives.creations.get() : 0),
                (key, known) -> known != null && !known.isCompletedExceptionally()
                        ? known
                        : CompletableFuture.supplyAsync(
                                () -> new Handles(Entities.of(hosts, type), EntityAdmin.of(hosts, type.name())),
                                site::spawn));
    }

    @Override
    public CompletableFuture<?> request(HostClient hosts, List<String> groups, SplittableRandom random) {
        SplittableRandom draws = random.split();
        EntityType<Account> type = draws.nextInt(audit.lacksCards() ? 6 : 2) > 0 ? Account.TYPE : Account.CARDS;
        // While no shard is known, a host may belong to the cluster that only tries a release.
        if (draws.nextInt(4) == 0 && !audit.serving(groups.get(0)).isEmpty()) {
            Duration timeout = site.tick().multipliedBy(draws.nextInt(1, 100));
            return within(
                    draws.nextInt(site.machines()),
                    host -> customers.request(
                            type,
                            Entities.of(host, type).withTimeout(timeout),
                            EntityAdmin.of(host, type.name()),
                            newestVersion,
                            draws));
        }
        return handlesOf(hosts, type)
                .thenCompose(open -> customers.request(type, open.accounts, open.admin, newestVersion, draws));
    }

    private CompletableFuture<?> within(int machine, Function<RaftHost, CompletableFuture<?>> request) {
        return site.within(machine, host -> {
            CompletableFuture<?> done = request.apply(host);
            try {
                site.world().threads().await(done);
            } catch (InterruptedException e) {
                throw new CompletionException(e);
            }
            return done.thenApply(answers -> true).join();
        });
    }

    @Override
    public CompletableFuture<?> provoke(HostClient hosts, String sender, String recipient, int bug) {
        return handlesOf(hosts, Account.typeOf(sender))
                .thenCompose(open -> customers.call(
                        open.accounts.of(Account.keyIn(sender)),
                        new Step(audit.nextId(), Step.Kind.CALL, 0, 0, bug, Account.keyIn(recipient))));
    }

    @Override
    public void setOutage(String group, boolean isDown) {
        var unused = isDown ? outages.add(group) : outages.remove(group);
    }

    @Override
    public AdminOperationListener reports() {
        return new OperatorReports(audit, site::note);
    }

    /** Makes no call unless work is parked or paused, since that would wake a leader that has missed its turn. */
    @Override
    public CompletableFuture<List<String>> settle(HostClient hosts, String group, EffectsStatus status) {
        if (status.parked() == 0 && !audit.hasPause(group) && audit.tasks.hasSuspension && status.retryingTasks() > 0) {
            return customers
                    .tendFailingTasks(
                            EntityAdmin.ofCopy(hosts, Account.typeOf(group).name(), group), 100, false)
                    .thenApply(done -> List.of(group + " has failing tasks"));
        }
        if (status.parked() == 0 && !audit.hasPause(group)) {
            Stream<String> tasks = status.tasks() > 0 ? Stream.of(group + " has tasks") : Stream.empty();
            return CompletableFuture.completedFuture(
                    Stream.concat(audit.pending(group).stream(), tasks).toList());
        }
        // Resuming must be enough for paused work, unless an automatic pause in another shard is holding it.
        EntityAdmin admin = EntityAdmin.ofCopy(hosts, Account.typeOf(group).name(), group);
        return admin.resume(EntityAdmin.ALL_CLASSES)
                .thenCompose(wasPaused -> customers.tend(admin, 100, false, audit.hasPausedAutomatically()))
                .thenApply(done -> List.of(group + " has parked or paused work"));
    }

    @Override
    public CompletableFuture<?> read(HostClient hosts, String group) {
        EntityType<Account> type = Account.typeOf(group);
        List<String> all = Account.shardsOf(type);
        Entities<Account> shard = Entities.ofCopy(hosts, type, group);
        return CompletableFuture.allOf(
                shard.of(Witness.SEARCH).find(),
                customers.list(shard, List.of(group), "", 100),
                handlesOf(hosts, type).thenCompose(open -> customers.list(open.accounts, all, "", 100)),
                within(all.indexOf(group) + 1, host -> customers.list(Entities.of(host, type), all, "", 100)));
    }

    @Override
    public List<String> audit() {
        return audit.atRest();
    }

    @Override
    public List<String> findings() {
        return audit.findings();
    }

    @Override
    public void close() {
        timers.close();
    }
}
