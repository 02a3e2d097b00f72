package dev.coracle.scenarios.run;

import dev.coracle.CommandRefusedException;
import dev.coracle.RaftException;
import dev.coracle.effects.Once;
import dev.coracle.scenarios.effects.EffectCommand;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Sends late retries to groups that have memory for only a few idempotency keys, while the wall clocks skip minutes. A
 * key may lose its result only after ten minutes, and may be forgotten only if its group reports a shorter retention.
 */
final class ShrinkingKeyWorkload {
    private static final Duration PROTECTED = Duration.ofMinutes(10);
    private static final Duration SKIP = Duration.ofMinutes(4);
    private static final String PADDING = "-".repeat(240);

    private static final class Request {
        final int group;
        final EffectCommand order;
        final Duration sent;

        /** The last result or reason for a refusal. It differs each time that the command is applied. */
        @Nullable
        Object outcome;

        boolean wasForgotten;

        Request(int group, EffectCommand order, Duration sent) {
            this.group = group;
            this.order = order;
            this.sent = sent;
        }
    }

    private final OutboxClusterFixture shape;
    private final SimulationEnvironment processes;
    private final CallDeadlineChecker calls;
    private final List<Request> requests = new ArrayList<>();
    private Duration skipped = Duration.ZERO;
    private int keys;

    ShrinkingKeyWorkload(OutboxClusterFixture shape) {
        this.shape = shape;
        processes = shape.cluster().processes();
        calls = shape.cluster().calls();
    }

    /** Begins one random operation. */
    void act(SplittableRandom random) {
        int choice = random.nextInt(16);
        if (choice < 2) {
            skipped = skipped.plus(SKIP);
            processes.skipCalendars(SKIP);
        } else if (choice < 8 || requests.isEmpty()) {
            EffectCommand.Kind kind = random.nextInt(4) == 0 ? EffectCommand.Kind.DOOMED : EffectCommand.Kind.WORK;
            int group = random.nextInt(Math.min(2, shape.groups().size()));
            Request request = new Request(group, new EffectCommand(kind, ++keys, 0, 0, 0), now());
            requests.add(request);
            send(request, request.order);
        } else {
            Request request = requests.get(random.nextInt(requests.size()));
            boolean reusesKey = choice == 8 && request.outcome != null;
            send(request, reusesKey ? new EffectCommand(EffectCommand.Kind.DOOMED, -1, 0, 0, 0) : request.order);
        }
    }

    private Duration now() {
        return processes.time().plus(skipped);
    }

    private void send(Request request, EffectCommand order) {
        Once key = Once.key(request.order.subject() + PADDING);
        var call = calls.make(
                shape.clientProcess(),
                "RaftClient.propose/3",
                SimulationTimeouts.REQUEST_TIMEOUT,
                () -> shape.client(request.group).propose(order, key, SimulationTimeouts.REQUEST_TIMEOUT));
        calls.onEnd(call, result -> onOutcome(request, result), failure -> {
            if (failure.getCause() instanceof CommandRefusedException refusal) {
                String reason = String.valueOf(refusal.getMessage());
                if (reason.contains("no longer kept")) {
                    onShrunken(request, order, EffectCommand.Kind.DOOMED);
                } else {
                    onOutcome(request, reason);
                }
            } else if (failure.certainty() == RaftException.Certainty.DONE) {
                onShrunken(request, order, EffectCommand.Kind.WORK);
            }
        });
    }

    private void onOutcome(Request request, Object outcome) {
        if (request.outcome != null && !request.outcome.equals(outcome)) {
            request.wasForgotten = true;
            requireOld(request, "is applied again");
        }
        request.outcome = outcome;
    }

    private void onShrunken(Request request, EffectCommand order, EffectCommand.Kind reported) {
        requireOld(request, "has lost its outcome");
        if (order.kind() != reported) {
            processes.violated(Invariant.KEYS_APPLY_ONCE, order + " gets the outcome of a command of kind " + reported);
        }
    }

    private void requireOld(Request request, String what) {
        Duration age = now().minus(request.sent);
        if (age.compareTo(PROTECTED) < 0 && requests.contains(request)) {
            processes.violated(Invariant.KEYS_APPLY_ONCE, request.order + " " + what + " after " + age);
        }
    }

    /**
     * Checks that no key was forgotten within the retention that its group reports, and then discards the requests.
     * Every group must have a leader that has applied its log.
     */
    void checkRetention() {
        for (Request request : requests) {
            var group = shape.groups().get(request.group);
            var leader = group.leader() < 0 ? null : group.member(group.leader());
            if (request.wasForgotten && leader != null) {
                Duration retention = leader.effectsStatus().keyRetention();
                if (retention.compareTo(now().minus(request.sent)) > 0) {
                    processes.violated(
                            Invariant.KEYS_APPLY_ONCE,
                            request.order + " was forgotten, although keys are remembered for " + retention);
                }
            }
        }
        requests.clear();
    }
}
