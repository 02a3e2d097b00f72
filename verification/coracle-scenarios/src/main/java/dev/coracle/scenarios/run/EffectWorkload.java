package dev.coracle.scenarios.run;

import dev.coracle.CommandRefusedException;
import dev.coracle.Proposer;
import dev.coracle.Raft;
import dev.coracle.SessionId;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsControl;
import dev.coracle.effects.Once;
import dev.coracle.scenarios.effects.EffectCommand;
import dev.coracle.scenarios.effects.EffectCountingStateMachine;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The simulated clients and operators of an {@link EffectSimulation}. The clients check that all requests with the same
 * idempotency key have the same outcome.
 */
final class EffectWorkload {
    /** A command with an idempotency key, which clients retry. */
    private static final class Keyed {
        final int group;
        final EffectCommand order;

        @Nullable
        Object outcome;

        Keyed(int group, EffectCommand order) {
            this.group = group;
            this.order = order;
        }
    }

    private final OutboxClusterFixture shape;
    private final SimulationEnvironment processes;
    private final CallDeadlineChecker calls;
    private final EffectCountingStateMachine.Rules rules;
    private final List<Keyed> keyed = new ArrayList<>();
    private int keys;
    private int operations;
    private int done;

    EffectWorkload(OutboxClusterFixture shape, EffectCountingStateMachine.Rules rules) {
        this.shape = shape;
        this.rules = rules;
        processes = shape.cluster().processes();
        calls = shape.cluster().calls();
    }

    int operations() {
        return operations;
    }

    int done() {
        return done;
    }

    /** Forgets all idempotency keys used so far, because a restored cluster may have lost any of them. */
    void forgetKeys() {
        keyed.clear();
    }

    /** Begins one random operation. */
    void act(SplittableRandom random) {
        int group = random.nextInt(rules.layout().groups());
        int host = random.nextInt(processes.hosts());
        int choice = random.nextInt(40);
        if (choice < 22) {
            var unused = propose(host, group, anyOrder(0, random));
        } else if (choice < 29 || keyed.isEmpty()) {
            Keyed fresh = new Keyed(group, anyOrder(++keys, random));
            keyed.add(fresh);
            propose(host, fresh, random);
        } else if (choice < 37) {
            propose(host, keyed.get(random.nextInt(Math.max(0, keyed.size() - 8), keyed.size())), random);
        } else if (choice < 39) {
            operate(host, group, random);
        } else {
            shape.backUp(host);
        }
    }

    private static EffectCommand anyOrder(int key, SplittableRandom random) {
        return new EffectCommand(
                random.nextInt(8) == 0 ? EffectCommand.Kind.DOOMED : EffectCommand.Kind.WORK,
                key,
                0,
                3,
                random.nextInt());
    }

    /**
     * Proposes a command through the replica on {@code host}, or through the remote client if that replica is not
     * running.
     */
    CompletableFuture<Long> propose(int host, int group, EffectCommand order) {
        Raft<EffectCommand, Long, ?> member = shape.groups().get(group).member(host);
        return counted(
                member == null
                        ? calls.make(
                                shape.clientProcess(),
                                "RaftClient.propose/1",
                                SimulationTimeouts.REQUEST_TIMEOUT,
                                () -> shape.client(group).propose(order))
                        : calls.make(
                                processes.process(host),
                                "Raft.propose/1",
                                SimulationTimeouts.REQUEST_TIMEOUT,
                                () -> member.propose(order)));
    }

    private CompletableFuture<Long> counted(CompletableFuture<Long> call) {
        operations++;
        calls.onEnd(call, result -> done++, failure -> {});
        return call;
    }

    private void propose(int host, Keyed request, SplittableRandom random) {
        Raft<EffectCommand, Long, ?> member = random.nextInt(3) == 0
                ? null
                : shape.groups().get(request.group).member(host);
        boolean inSession = random.nextInt(4) == 0;
        Once key = Once.key("key " + request.order.subject());
        // Any session ID will do, because requests with an idempotency key are deduplicated by that key rather than by
        // their session.
        SessionId session = new SessionId(1, 1);
        Supplier<Proposer<EffectCommand, Long>> proposer = () -> {
            if (member != null) {
                return inSession ? member.session(session, 1) : member;
            }
            return inSession ? shape.client(request.group).session(session, 1) : shape.client(request.group);
        };
        CompletableFuture<Long> call = calls.make(
                member == null ? shape.clientProcess() : processes.process(host),
                (inSession ? "ClientSession" : member == null ? "RaftClient" : "Raft") + ".propose/3",
                SimulationTimeouts.REQUEST_TIMEOUT,
                () -> proposer.get().propose(request.order, key, SimulationTimeouts.REQUEST_TIMEOUT));
        calls.onEnd(counted(call), result -> onOutcome(request, result), failure -> {
            if (failure.getCause() instanceof CommandRefusedException refusal) {
                onOutcome(request, refusal.getMessage());
            }
        });
    }

    private void onOutcome(Keyed request, Object outcome) {
        if (rules.keepsKeys()
                && keyed.contains(request)
                && request.outcome != null
                && !request.outcome.equals(outcome)) {
            processes.violated(
                    Invariant.KEYS_APPLY_ONCE,
                    request.order + " has given " + request.outcome + ", and now " + outcome);
        }
        request.outcome = outcome;
    }

    /**
     * Sends a random administrative request about a group's events and messages. These requests are meant for use after
     * a message loss or a restore, and change nothing at other times.
     */
    private void operate(int host, int group, SplittableRandom random) {
        Raft<EffectCommand, Long, ?> member =
                random.nextBoolean() ? null : shape.groups().get(group).member(host);
        int choice = random.nextInt(3);
        String other = rules.layout().nameOf(random.nextInt(rules.layout().groups()));
        CompletableFuture<?> call = calls.make(
                member == null ? shape.clientProcess() : processes.process(host),
                "EffectsControl",
                SimulationTimeouts.REQUEST_TIMEOUT,
                () -> {
                    if (member != null) {
                        calls.note("Raft.effects/0");
                        calls.note("Raft.effectsStatus/0");
                        var unused = member.effectsStatus();
                    }
                    EffectsControl control = member == null ? shape.control(group) : member.effects();
                    return switch (choice) {
                        case 0 -> control.status();
                        case 1 -> control.dropEvents("unused", new EffectId(Long.MAX_VALUE, 0, 0));
                        default -> control.acceptGap(other);
                    };
                });
        if (choice == 2) {
            var unused = call.thenRun(() -> processes.violated(
                    Invariant.MESSAGES_APPLY_ONCE, "group " + group + " has a gap in its messages to " + other));
        }
    }
}
