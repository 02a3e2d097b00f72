package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs that are planted in events, timers, messages and keys. The rule of each is the invariant that must find it. */
final class EffectBugs {
    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "a failed batch counts as published",
                    "EVENTS_ARRIVE_IN_ORDER",
                    "internal/requests/effects/EventBatchSender.java",
                    "reply.failed(failed(RpcClientUtils.cause(failure)));",
                    "reply.done(new DeliveryReceipt(batch.last(), 0));"),
            new Mutant(
                    "the id of an effect has no term",
                    "EVENTS_ARRIVE_IN_ORDER",
                    "internal/state/effects/EffectCollector.java",
                    "new EffectId(term, entry.index()",
                    "new EffectId(1, entry.index()"),
            new Mutant(
                    "a refused command keeps its effects",
                    "EVENTS_ARRIVE_IN_ORDER",
                    "internal/state/effects/EffectEntryApplier.java",
                    "return result;\n        } finally {",
                    "return result;\n        } catch (CommandRefusedException e) { recorder.commit(); throw e; } finally {"),
            new Mutant(
                    "a restored cluster publishes at once",
                    "RESTORED_EVENTS_WAIT",
                    "internal/requests/effects/EventBatchSender.java",
                    "batch.origin().publishingCluster() != clusterId",
                    "clusterId == 0"),
            new Mutant(
                    "an entry fires a timer that is not due",
                    "TIMERS_FIRE_ONCE",
                    "internal/state/effects/EffectEntryApplier.java",
                    "named.dueMillis() <= nowMillis ? state.timers.take(named) : null",
                    "state.timers.takeDue(Long.MAX_VALUE)"),
            new Mutant(
                    "a cancelled timer stays",
                    "TIMERS_FIRE_ONCE",
                    "internal/state/effects/EffectCollector.java",
                    "state.timers.remove(name)",
                    "state.timers.get(name)"),
            new Mutant(
                    "a message need not follow the last one",
                    "MESSAGES_APPLY_ONCE",
                    "internal/state/effects/EffectEntryApplier.java",
                    "if (isNext) {\n            MessagePayload message",
                    "if (true) {\n            MessagePayload message"),
            new Mutant(
                    "a message does not carry its mark",
                    "MESSAGES_APPLY_ONCE",
                    "internal/state/effects/EffectEntryApplier.java",
                    "state.marks.raise(receive.mark(), entry.index());",
                    ""),
            new Mutant(
                    "a backup leaves out the entries before the mark",
                    "MESSAGES_APPLY_ONCE",
                    "internal/hosts/backup/ConsistentBackupSender.java",
                    "part.last = last.getAsLong();",
                    ""),
            new Mutant(
                    "a snapshot forgets the keys",
                    "KEYS_APPLY_ONCE",
                    "internal/state/effects/EffectState.java",
                    "keys = read.keys;",
                    ""),
            new Mutant(
                    "a snapshot forgets the shrunken keys",
                    "STATE_MACHINE_SAFETY",
                    "internal/state/effects/HashedKeyQueue.java",
                    "ints.get(0, record);",
                    ""),
            new Mutant(
                    "a shrunken key forgets its refusal",
                    "KEYS_APPLY_ONCE",
                    "internal/state/effects/HashedKeyQueue.java",
                    "record[0] |= outcome.wasRefused() ? 1 : 0;",
                    ""),
            new Mutant(
                    "a shrunken key matches any command",
                    "KEYS_APPLY_ONCE",
                    "internal/state/effects/KeyOutcome.java",
                    "shortFingerprint != shorten(fingerprint)",
                    "false"),
            new Mutant(
                    "a key shrinks within ten minutes",
                    "KEYS_APPLY_ONCE",
                    "internal/state/effects/ShrinkableKeyTable.java",
                    "TimeUnit.MINUTES.toMillis(10)",
                    "0"),
            new Mutant(
                    "a dropped key does not shorten the reported retention",
                    "KEYS_APPLY_ONCE",
                    "internal/state/effects/ShrinkableKeyTable.java",
                    "droppedExpiryMillis = hashed.firstMillis();",
                    ""),
            new Mutant(
                    "an outvoted leader uses its own clock",
                    "MAJORITY_TIME",
                    "internal/requests/effects/ClockSkewMonitor.java",
                    "clock.onChecked(round.basis, result.correctionMillis());",
                    "clock.onChecked(round.basis, 0);"),
            new Mutant(
                    "a full group takes commands",
                    "EFFECTS_BOUNDED",
                    "internal/requests/effects/OutboxBackpressureGate.java",
                    "EffectMemoryLimits.Part full = fullFor(data, needed);",
                    "EffectMemoryLimits.Part full = data.length > 0 ? null : fullFor(data, needed);"),
            new Mutant(
                    "a full group takes no messages",
                    "EFFECTS_COMPLETE",
                    "internal/requests/effects/InterGroupMessageReceiver.java",
                    "limits.fill() > delivery.fill()",
                    "true"));

    private EffectBugs() {}
}
