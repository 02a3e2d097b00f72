package dev.coracle.cli.bank.entities;

import static org.assertj.core.api.InstanceOfAssertFactories.type;

import dev.coracle.HostClient;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Event;
import dev.coracle.effects.Publisher;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.shard.ShardMachine;
import dev.coracle.entities.internal.shard.ShardTypes;
import dev.coracle.testkit.internal.operations.Business;
import dev.coracle.testkit.internal.operations.Release;
import dev.coracle.testkit.internal.operations.Reports;
import dev.coracle.testkit.internal.operations.Site;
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
import java.util.function.BiFunction;
import java.util.function.Function;

/** Three shards of entities as the application of the operators. In a third of the runs they have room for only a few messages. */
public final class EntityBank implements Business {
    private record Handles(Entities<Account> accounts, EntityAdmin admin) {}

    private final Site site;
    private final BiFunction<EntityType<?>, String, ShardMachine> shards;
    private final Random chance;
    private final boolean isTight;
    private final int snapshotEntries;
    private final EntityType<Account> type;
    private final Audit audit;
    private final Customers customers;
    private final Set<String> outages = ConcurrentHashMap.newKeySet();

    /** Kept for as long as their client, as an application would. */
    private final Map<HostClient, CompletableFuture<Handles>> handles = new HashMap<>();

    private volatile int newestVersion;

    /** @param seen gets the names of the cases that have occurred */
    public EntityBank(
            Site site,
            BiFunction<EntityType<?>, String, ShardMachine> shards,
            SplittableRandom random,
            Set<String> seen) {
        this.site = site;
        this.shards = shards;
        chance = new Random(random.nextLong());
        isTight = random.nextInt(3) == 0;
        snapshotEntries = random.nextBoolean() ? 10_000 : 60 + random.nextInt(200);
        Duration keyTime =
                random.nextBoolean() ? Duration.ofDays(1) : site.tick().multipliedBy(300);
        type = Account.TYPE.keepKeys(keyTime);
        audit = new Audit(site::note, keyTime, seen);
        customers = new Customers(audit, site.world().clock()::nanoTime, keyTime);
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
        return type.name();
    }

    @Override
    public void configure(RaftHostBuilder host, Release release) {
        newestVersion = release.version();
        int fee = chance.nextInt(100);
        Function<Life, Rules> rules = life ->
                new Rules(release, fee, isTight ? 5 : 2, (int) site.tick().toMillis(), chance, audit, life);
        var groups = ShardTypes.of(type, group -> new Witness(shards.apply(type, group), audit, rules).machine())
                .snapshotEntries(snapshotEntries)
                .catchUpEntries(10);
        host.shards(type(), isTight ? groups.maxEffectBytes(1000) : groups, Account.SHARDS.size())
                .type(ShardTypes.of(Account.NOWHERE, group -> shards.apply(Account.NOWHERE, group)))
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

    private synchronized CompletableFuture<Handles> handlesOf(HostClient hosts) {
        return handles.compute(
                hosts,
                (client, known) -> known != null && !known.isCompletedExceptionally()
                        ? known
                        : CompletableFuture.supplyAsync(
                                () -> new Handles(Entities.of(client, type), EntityAdmin.of(client, type())),
                                site::spawn));
    }

    @Override
    public CompletableFuture<?> request(HostClient hosts, List<String> groups, SplittableRandom random) {
        SplittableRandom draws = random.split();
        // While no shard is known, a host may belong to the cluster that only tries a release.
        if (draws.nextInt(4) == 0 && !audit.serving(groups.get(0)).isEmpty()) {
            Duration timeout = site.tick().multipliedBy(draws.nextInt(1, 100));
            return site.within(draws.nextInt(site.machines()), host -> {
                CompletableFuture<?> done = customers.request(
                        Entities.of(host, type).withTimeout(timeout),
                        EntityAdmin.of(host, type()),
                        newestVersion,
                        draws);
                try {
                    site.world().threads().await(done);
                } catch (InterruptedException e) {
                    throw new CompletionException(e);
                }
                return done.thenApply(answers -> true).join();
            });
        }
        return handlesOf(hosts).thenCompose(open -> customers.request(open.accounts, open.admin, newestVersion, draws));
    }

    @Override
    public CompletableFuture<?> provoke(HostClient hosts, String sender, String recipient, int bug) {
        return handlesOf(hosts)
                .thenCompose(open -> customers.call(
                        open.accounts.of(Account.keyIn(sender)),
                        new Step(audit.nextId(), Step.Kind.CALL, 0, 0, bug, Account.keyIn(recipient)),
                        true));
    }

    @Override
    public void setOutage(String group, boolean isDown) {
        var unused = isDown ? outages.add(group) : outages.remove(group);
    }

    @Override
    public Reports reports() {
        return new OperatorReports(audit, site::note);
    }

    /** Makes no call unless work is parked, since that would wake a leader that has missed its turn. */
    @Override
    public CompletableFuture<List<String>> settle(HostClient hosts, String group, EffectsStatus status) {
        return status.parked() == 0
                ? CompletableFuture.completedFuture(audit.pending(group))
                : customers
                        .tend(EntityAdmin.ofCopy(hosts, type(), group), 100, false)
                        .thenApply(done -> List.of(group + " has parked work"));
    }

    @Override
    public CompletableFuture<?> read(HostClient hosts, String group) {
        Entities<Account> shard = Entities.ofCopy(hosts, type, group);
        return CompletableFuture.allOf(
                shard.of(Witness.SEARCH).find(),
                customers.list(shard, List.of(group), "", 100),
                handlesOf(hosts).thenCompose(open -> customers.list(open.accounts, Account.SHARDS, "", 100)));
    }

    @Override
    public List<String> audit() {
        return audit.atRest();
    }

    @Override
    public List<String> findings() {
        return audit.findings();
    }
}
