package dev.coracle.scenarios;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.Returned;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Deletes a group while it receives messages, in most seeds after its only host has crashed. No message that it has
 * applied may return before an operator accepts the gap, and the deletion of a healthy group must leave no gap.
 */
public final class DeletedRecipientScenario {
    private static final Duration PATIENCE = Duration.ofSeconds(120);
    private static final int HOSTS = 3;
    private static final int MESSAGES = 20;

    private final Set<String> applied = new TreeSet<>();
    private final Set<String> returned = new TreeSet<>();

    private final GroupType<String, Long, Node> tenants = GroupType.of(
                    "tenant", name -> new Node(), Codec.utf8(), Codec.int64())
            .replicas(1);
    private final GroupType<String, Long, Node> senders =
            GroupType.of("sender", name -> new Node(), Codec.utf8(), Codec.int64());

    private final SplittableRandom random;
    private final SimulationEnvironment hosts;
    private final MultiGroupCluster cluster;

    /** The host of the only replica of each created group. */
    private final Map<String, Integer> homes = new TreeMap<>();

    private long tenantClusterId;

    /**
     * Forwards {@code send N} to the tenant, and records the numbers that arrive there or return. The tenant replies to
     * a question.
     */
    private final class Node implements ActiveStateMachine<String, Long> {
        private long commands;

        @Override
        public Long apply(String command, Effects<String> effects) {
            if (command.startsWith("send ")) {
                effects.send(tenants.recipient("tenant"), command.substring("send ".length()));
            } else if (command.startsWith("returned ")) {
                returned.add(command.substring("returned ".length()));
            } else {
                applied.add(command);
                if (command.equals("question")) {
                    effects.send(senders.recipient("sender"), "reply");
                }
            }
            return ++commands;
        }

        @Override
        public Optional<String> onReturned(Returned message) {
            return message.commandFor(tenants.recipient("tenant")).map(number -> "returned " + number);
        }

        @Override
        public PinnedState snapshot() {
            byte[] state = Codec.int64().encode(commands);
            return out -> out.write(state);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            commands = Codec.int64().decode(in.readAllBytes());
        }
    }

    private DeletedRecipientScenario(long seed) {
        random = new SplittableRandom(seed);
        hosts = new SimulationEnvironment(seed);
        cluster = new MultiGroupCluster(hosts, (host, builder) -> builder.type(tenants));
        cluster.newGroup("sender", Codec.utf8(), Codec.int64());
        cluster.declare("sender", 0, host -> senders);
        cluster.setAtCreatedGroup((host, replica, machine) -> {
            homes.put(replica.group(), host);
            if (replica.group().equals("tenant")) {
                tenantClusterId = replica.clusterId();
            }
        });
    }

    /** Runs one seed, and throws a {@link Violation} if a message is returned wrongly or never. */
    public static void run(long seed) {
        new DeletedRecipientScenario(seed).runAndClose(DeletedRecipientScenario::delete);
    }

    /**
     * Cuts a sender and the tenant off from the root group's majority just as the deletion is logged, for longer than
     * the tenant is closed. A message that is sent meanwhile must be either applied or returned.
     */
    public static void runWithLateDeletion(long seed) {
        new DeletedRecipientScenario(seed).runAndClose(DeletedRecipientScenario::deleteLate);
    }

    /**
     * Deletes a crashed tenant that has replied to a message whose acknowledgement was lost. The reply proves the
     * delivery, so the message must not return, even if an operator accepts a gap.
     */
    public static void runWithLostReceipt(long seed) {
        new DeletedRecipientScenario(seed).runAndClose(DeletedRecipientScenario::deleteAfterReply);
    }

    private void runAndClose(Consumer<DeletedRecipientScenario> script) {
        try {
            script.accept(this);
        } finally {
            cluster.close();
        }
    }

    private void start(int count) {
        for (int host = 0; host < count; host++) {
            hosts.addHost();
        }
        for (int host = 0; host < count; host++) {
            cluster.startFirst(host, count);
        }
        await("the start", () -> IntStream.range(0, count).allMatch(host -> cluster.host(host) != null));
        retry(() -> host(0).create("tenant", tenants));
    }

    private void deleteLate() {
        start(5);
        retry(() -> host(0).create("payer", tenants));
        hosts.run(Duration.ofSeconds(3));
        int payerHome = homes.get("payer");
        var payer = host(payerHome).client("payer", tenants);
        retry(() -> payer.propose("send first"));
        await("the first message", () -> !applied.isEmpty());

        List<Integer> others = IntStream.range(0, 5)
                .filter(host -> !homes.containsValue(host))
                .boxed()
                .toList();
        int operator = others.get(random.nextInt(others.size()));
        long before = retry(() -> cluster.status(operator)).lastIndex();
        var unused = host(operator).delete("tenant");
        // In some seeds the deletion is abandoned before it is logged.
        for (int polls = random.nextInt(3) == 0 ? random.nextInt(100) : 10_000;
                polls > 0 && retry(() -> cluster.status(operator)).lastIndex() == before;
                polls--) {
            hosts.run(Duration.ofNanos(100_000));
        }
        others.forEach(hosts::isolate);
        hosts.run(Duration.ofSeconds(5));
        // The payer misses the acknowledgement, if there is one, until the root group has recovered.
        hosts.cut(homes.get("tenant"), payerHome);
        retry(() -> payer.propose("send late"));
        hosts.runUntil(() -> applied.contains("late"), PATIENCE);

        hosts.mend();
        hosts.isolate(payerHome);
        hosts.run(Duration.ofSeconds(15));
        hosts.mend();
        await("the late message", () -> applied.contains("late") || returned.contains("late"));
        hosts.run(Duration.ofSeconds(15));
        require(Collections.disjoint(applied, returned), "applied " + applied + ", and returned " + returned);

        List<String> losses =
                retry(() -> host(operator).deleteAndReport("tenant")).lines();
        require(losses.isEmpty() && !host(operator).groups().containsKey("tenant"), "the second deletion: " + losses);
    }

    /** Starts the hosts, delivers one message, and returns the tenant's host. */
    private int startSending() {
        start(HOSTS);
        retry(() -> host(0).client("sender", senders).propose("send first"));
        await("the first message", () -> !applied.isEmpty());
        return homes.get("tenant");
    }

    private void deleteAfterReply() {
        int home = startSending();
        RaftHost operator = host((home + 1) % HOSTS);
        hosts.network().setReceiptsLost(tenantClusterId, true);
        retry(() -> operator.client("sender", senders).propose("send question"));
        await("the reply", () -> applied.contains("reply"));

        hosts.crash(home);
        retry(() -> operator.delete("tenant"));
        hosts.run(Duration.ofSeconds(3));
        acceptGap(operator);
        hosts.run(Duration.ofSeconds(3));
        require(returned.isEmpty(), "returned " + returned + " after the reply");
    }

    private void delete() {
        int home = startSending();
        RaftHost operator = host((home + 1) % HOSTS);
        var sender = operator.client("sender", senders);
        Set<String> sent = new TreeSet<>();
        for (int i = 0; i < MESSAGES; i++) {
            String number = String.valueOf(i);
            var unused = sender.propose("send " + number).thenRun(() -> sent.add(number));
        }
        int count = 2 + random.nextInt(MESSAGES);
        await("the messages", () -> applied.size() >= count);
        boolean crashes = random.nextInt(4) > 0;
        if (crashes) {
            hosts.crash(home);
        }
        retry(() -> operator.delete("tenant"));
        hosts.run(Duration.ofSeconds(3));
        require(Collections.disjoint(applied, returned), "applied " + applied + ", and returned " + returned);

        require(!acceptGap(operator) || crashes, "the deletion of a healthy group has left a gap");
        await("the returns", () -> sent.stream().allMatch(each -> applied.contains(each) || returned.contains(each)));
    }

    /** Accepts the sender's gap, and returns whether it had one. */
    private boolean acceptGap(RaftHost operator) {
        EffectsControl control =
                operator.replica("sender", senders).orElseThrow().effects();
        boolean hasGap = !retry(control::status).gaps().isEmpty();
        if (hasGap) {
            retry(() -> control.acceptGap("tenant"));
        }
        return hasGap;
    }

    private RaftHost host(int number) {
        return Objects.requireNonNull(cluster.host(number));
    }

    private <T> T retry(Supplier<CompletableFuture<T>> request) {
        for (int tries = 1; ; tries++) {
            CompletableFuture<T> result = request.get();
            await("a request", result::isDone);
            if (!result.isCompletedExceptionally() || tries == 10) {
                return result.join();
            }
            hosts.run(Duration.ofSeconds(1));
        }
    }

    private static void require(boolean condition, String text) {
        if (!condition) {
            throw new Violation(Invariant.MESSAGES_APPLY_ONCE, text, null);
        }
    }

    private void await(String what, BooleanSupplier condition) {
        if (!hosts.runUntil(condition, PATIENCE)) {
            throw new Violation(Invariant.RECOVERY, "timed out waiting for " + what + ": " + cluster, null);
        }
    }
}
