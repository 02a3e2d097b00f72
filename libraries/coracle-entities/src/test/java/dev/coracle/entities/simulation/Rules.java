package dev.coracle.entities.simulation;

import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Task;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.rule.TaskKeyProbe;
import dev.coracle.scenarios.operations.ApplicationRelease;
import java.time.Instant;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The application's code on one replica. No two runs of a command do the same, and some throw after they have written.
 *
 * @param fee differs between hosts
 * @param fanOut the most messages that a call sends at once
 * @param messages counts the runs of messages that have returned
 * @param drops counts the refusals of messages that have no compensating command
 * @param level the level of the current turn
 */
record Rules(
        ApplicationRelease release,
        int fee,
        int fanOut,
        int tickMillis,
        Random random,
        Audit audit,
        Life life,
        AtomicLong messages,
        AtomicLong drops,
        AtomicInteger level) {
    /** Set while a leader decides, so a rule that runs anywhere else throws. */
    static final ThreadLocal<Rules> CURRENT = new ThreadLocal<>();

    private static final int TASK_NAMES = 3;
    private static final String FOLLOW_UP = "follow-up";

    static final String UNWANTED = "unwanted";
    static final String BUG = "a bug of the rule";

    long run(Step step, Entity<Account> account) {
        Run run = audit.begin(step, account.key(), account.now(), life);
        audit.require(
                account.refundReason().isPresent() == (step.kind() == Step.Kind.REFUND),
                Promise.MESSAGES,
                "%s has the wrong reason",
                run);
        audit.require(
                account.requiredApplicationVersion() <= release.version(),
                Promise.FREE_RULES,
                "%s sees a version that its host lacks",
                run);
        audit.require(account.service(Integer.class) == fee, Promise.FREE_RULES, "%s has another host's service", run);
        boolean isCall = step.kind() == Step.Kind.CALL;
        run.lineage =
                (isCall ? new Lineage("run " + run.id, "", true) : audit.tasks.lineageOf(step)).in(life, level.get());
        // Most runs of one lineage start the same work, so that a restored shard repeats whole chains.
        Rules actions = isCall || random.nextInt(4) == 0 ? this : seededBy(run.lineage);
        try {
            String seen = look(run, account);
            book(run, account);
            if (step.bug() == 0) {
                actions.changeTasks(run, account);
                if (step.kind() == Step.Kind.CALL && step.depth() > 0 && audit.lacksCards()) {
                    // Random messages would rarely meet the short time in which shards are deleted.
                    String card = Account.keysOf(Account.CARDS).get(0);
                    send(run, account, card, next(run, Step.Kind.MESSAGE), true);
                }
                for (int left = actions.random.nextInt(4); left > 0 && account.exists(); left--) {
                    actions.act(run, account);
                }
                look(run, account);
                run.hasSucceeded = end(run, account, seen);
            } else {
                if (step.kind() == Step.Kind.CALL) {
                    send(run, account, step.text(), step.as(Step.Kind.MESSAGE), true);
                }
                run.hasSucceeded = true;
            }
            if (step.kind() == Step.Kind.MESSAGE) {
                messages.incrementAndGet();
            }
            return run.id;
        } catch (Refusal refusal) {
            if (step.kind() != Step.Kind.REFUND) {
                audit.onRefusedOrDiscarded(step);
            }
            if (audit.uncompensated.contains(step)) {
                drops.incrementAndGet();
            }
            throw refusal;
        }
    }

    private Rules seededBy(Lineage lineage) {
        Random seeded = new Random(new SplittableRandom(lineage.path().hashCode()).nextLong());
        return new Rules(release, fee, fanOut, tickMillis, seeded, audit, life, messages, drops, level);
    }

    private String look(Run run, Entity<Account> account) {
        Look look = new Look(run.step.id());
        String seen = look.run(account);
        run.script.add(model -> {
            String expected = look.expectedOf(model);
            audit.require(
                    seen.equals(expected), Promise.LINEARIZABLE, "%s has read %s instead of %s", run, seen, expected);
        });
        return seen;
    }

    private void book(Run run, Entity<Account> account) {
        Account state = new Account(run.id, fee + release.mistake());
        int choice = run.step.bug() > 0 ? 2 : random.nextInt(25);
        if (choice == 0) {
            account.create(state);
        } else {
            account.set(choice == 1 ? new Account(run.id, account.state().fee()) : state);
        }
        Account written = account.state();
        run.script.add(model -> model.state = written);
        account.table(Account.JOURNAL).put(run.id, run.step.id());
        run.emits = random.nextInt(3) <= release.version() % 2;
        if (run.emits) {
            account.emit(Account.BOOKED, run.id);
        }
    }

    /** Starts up to three tasks, which exceeds a host's limit, or cancels one. There are few names, so tasks are replaced. */
    private void changeTasks(Run run, Entity<Account> account) {
        int choice = random.nextInt(10);
        if (run.step.kind() == Step.Kind.RESULT && !run.lineage.path().contains(FOLLOW_UP)) {
            // Random tasks would rarely follow the same result before and after a restore.
            start(run, account, FOLLOW_UP, Account.CHARGE);
        } else if (choice == 0 && run.step.depth() > 0) {
            Task<Account, Long> type = random.nextBoolean() ? Account.CHARGE : Account.NOTIFY;
            for (int left = random.nextInt(3); left >= 0; left--) {
                start(run, account, "j" + random.nextInt(TASK_NAMES), type);
            }
        } else if (choice == 1) {
            String name = "j" + random.nextInt(TASK_NAMES);
            account.cancelTask(name);
            run.script.add(model -> model.tasks.remove(name));
        }
    }

    private void start(Run run, Entity<Account> account, String name, Task<Account, Long> type) {
        long task = audit.nextId();
        account.start(name, type, task);
        run.tasks.add(task);
        audit.tasks.onTaskCreated(
                task,
                run.lineage.then(type.name() + " " + name),
                TaskKeyProbe.keyForFixedInput(account, type.name(), name));
        run.script.add(model -> model.tasks.put(name, Step.resultOf(task)));
    }

    private void act(Run run, Entity<Account> account) {
        String note = "n" + random.nextInt(Look.NOTES);
        String timer = "t" + random.nextInt(3);
        switch (random.nextInt(run.step.depth() > 0 ? 22 : 11)) {
            case 0, 1, 2, 3, 4, 5 -> {
                account.table(Account.NOTES).put(note, run.id);
                run.script.add(model -> model.notes.put(note, run.id));
            }
            case 6, 7 -> {
                account.table(Account.NOTES).remove(note);
                run.script.add(model -> model.notes.remove(note));
            }
            case 8, 9 -> {
                account.cancel(timer);
                run.script.add(model -> model.timers.remove(timer));
            }
            case 10 -> {
                account.delete();
                run.script.add(Model::delete);
                if (random.nextBoolean()) {
                    Account fresh = new Account(run.id, 0);
                    account.create(fresh);
                    run.script.add(model -> model.state = fresh);
                }
            }
            case 11, 12, 13, 14, 15 -> {
                // Round times make several timers due in one batch.
                long unit = 10L * tickMillis;
                var due = new Model.Timer(
                        next(run, Step.Kind.TIMER),
                        Instant.ofEpochMilli((run.now.toEpochMilli() / unit + random.nextInt(4)) * unit));
                account.schedule(timer, due.time(), due.step());
                audit.tasks.onCreated(due.step(), run.lineage.then("timer " + timer));
                run.script.add(model -> model.timers.put(timer, due));
            }
            default -> {
                String to = random.nextInt(12) == 0
                        ? Account.NOBODY
                        : Account.KEYS.get(random.nextInt(Account.KEYS.size()));
                for (int left = run.step.kind() == Step.Kind.CALL ? random.nextInt(fanOut) : 0; left >= 0; left--) {
                    send(run, account, to, next(run, Step.Kind.MESSAGE), random.nextInt(4) > 0);
                }
            }
        }
    }

    /** A release that will be taken back leaves nothing that only it can decode. */
    private Step next(Run run, Step.Kind kind) {
        return new Step(
                audit.nextId(),
                kind,
                run.step.depth() - 1,
                release.mistake() == 0 && random.nextInt(4) == 0 ? release.version() : 0,
                0,
                fanOut > 2 ? "x".repeat(150) : "");
    }

    private void send(Run run, Entity<Account> account, String to, Step step, boolean hasRefund) {
        EntityType<Account> type = Account.typeOf(to);
        if (hasRefund) {
            account.send(type, to, step, step.as(Step.Kind.REFUND));
        } else {
            account.send(type, to, step);
            audit.uncompensated.add(step);
        }
        Lineage lineage = run.lineage.then(to + " "
                + run.mail.stream().filter(mail -> mail.to().equals(to)).count());
        audit.tasks.onCreated(step, lineage);
        audit.tasks.onCreated(step.as(Step.Kind.REFUND), lineage.then("refund"));
        run.mail.add(new Mail(step, run.key, to, hasRefund));
    }

    /** Returns false if the run must not count although it returns. */
    private boolean end(Run run, Entity<Account> account, String seen) {
        switch (run.step.isHopeless() ? 0 : random.nextInt(run.step.kind() == Step.Kind.CALL ? 40 : 80)) {
            case 0 -> throw new IllegalStateException(BUG);
            case 1 -> throw new StackOverflowError(BUG);
            case 2, 3, 4, 5, 6, 7 -> throw new Refusal(UNWANTED, seen);
            case 8 -> {
                requireThrows(
                        run,
                        () -> account.send(
                                Account.TYPE,
                                run.key,
                                new Step(0, Step.Kind.MESSAGE, 0, 0, 0, "x".repeat(Letter.MAX_BYTES))));
                return false;
            }
            case 9 -> requireThrows(run, () -> TestEntities.of(Account.TYPE).find(Account.TYPE, run.key));
            default -> {}
        }
        return true;
    }

    private void requireThrows(Run run, Runnable mistake) {
        try {
            mistake.run();
            audit.require(false, Promise.FREE_RULES, "%s may do what no rule may", run);
        } catch (IllegalStateException expected) {
            // A rule may catch anything.
        }
    }
}
