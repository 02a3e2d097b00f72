package dev.coracle.entities.simulation;

import dev.coracle.RaftException;
import dev.coracle.effects.Once;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.internal.format.StoredTask;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Makes requests, and compares each answer with the pasts that its shard has had meanwhile. Thread-safe. */
final class Customers {
    /** A command with all its repetitions. Commands with one request key share the last three components. */
    private record Order(
            String key,
            Step step,
            boolean hasKey,
            Audit.Window window,
            List<Life> lives,
            long beginNanos,
            AtomicReference<String> answer) {}

    private static final List<String> PAUSABLE = List.of("Step", EntityAdmin.ALL_CLASSES, Account.CHARGE.name());

    private final Audit audit;
    private final LongSupplier nanos;
    private final Duration keyTime;
    private final List<Order> keyed = new CopyOnWriteArrayList<>();

    /** Each entity counts its request keys, so all entities use the same ones. */
    private final Map<String, Integer> requestKeys = new ConcurrentHashMap<>();

    Customers(Audit audit, LongSupplier nanos, Duration keyTime) {
        this.audit = audit;
        this.nanos = nanos;
        this.keyTime = keyTime;
    }

    /** Several requests to one entity often share a batch. Long runs go on with single ones, to stay cheap. */
    CompletableFuture<?> request(
            EntityType<Account> type,
            Entities<Account> accounts,
            EntityAdmin admin,
            int version,
            SplittableRandom random) {
        List<String> keys = Account.keysOf(type);
        EntityRef<Account> account = accounts.of(keys.get(random.nextInt(keys.size())));
        List<Order> earlier =
                keyed.stream().filter(order -> keys.contains(order.key)).toList();
        return CompletableFuture.allOf(IntStream.range(0, random.nextInt(3) == 0 && keyed.size() < 80 ? 4 : 1)
                .mapToObj(unused -> switch (random.nextInt(16)) {
                    case 0, 1 -> query(account, new Look(random.nextLong()));
                    case 2 ->
                        switch (random.nextInt(8)) {
                            case 0 -> admin.migrate(report -> {});
                            case 1 -> inspectAsJson(admin, account.key());
                            case 2 -> keys(admin, account.key());
                            default -> find(account);
                        };
                    case 3 ->
                        list(
                                accounts,
                                Account.shardsOf(type),
                                random.nextBoolean() ? "" : account.key(),
                                random.nextInt(1, 7));
                    case 4 ->
                        random.nextInt(3) == 0
                                ? pause(admin, PAUSABLE.get(random.nextInt(PAUSABLE.size())), account)
                                : inspect(admin, account.key());
                    case 5 -> {
                        int limit = random.nextInt(1, 4);
                        boolean discards = random.nextInt(4) == 0;
                        yield CompletableFuture.allOf(
                                tend(admin, limit, discards, true), tendFailingTasks(admin, limit, discards));
                    }
                    case 6, 7 -> earlier.isEmpty() ? find(account) : repeat(accounts, earlier, random);
                    default ->
                        call(
                                account,
                                new Step(
                                        audit.nextId(),
                                        Step.Kind.CALL,
                                        random.nextInt(3),
                                        random.nextInt(4) == 0 ? version : 0,
                                        0,
                                        random.nextBoolean()
                                                ? ""
                                                : "r" + requestKeys.merge(account.key(), 1, Integer::sum)));
                })
                .toArray(CompletableFuture<?>[]::new));
    }

    CompletableFuture<?> call(EntityRef<Account> account, Step step) {
        boolean hasKey = !step.text().isEmpty();
        String shard = Account.shardOf(account.key());
        Order order = new Order(
                account.key(),
                step,
                hasKey,
                audit.open(shard),
                audit.serving(shard),
                nanos.getAsLong(),
                new AtomicReference<>());
        if (hasKey) {
            keyed.add(order);
        }
        return send(account, order);
    }

    private CompletableFuture<?> repeat(Entities<Account> accounts, List<Order> earlier, SplittableRandom random) {
        int count = earlier.size();
        Order order = earlier.get(count - 1 - random.nextInt(random.nextInt(4) == 0 ? count : Math.min(3, count)));
        if (random.nextInt(4) == 0) {
            Step other = new Step(audit.nextId(), Step.Kind.CALL, order.step.depth(), 0, 0, order.step.requestKey());
            order = new Order(
                    order.key,
                    other,
                    true,
                    audit.open(Account.shardOf(order.key)),
                    order.lives,
                    order.beginNanos,
                    order.answer);
            keyed.add(order);
        }
        return send(accounts.of(order.key), order);
    }

    private CompletableFuture<?> send(EntityRef<Account> account, Order order) {
        Audit.Window window = audit.open(Account.shardOf(order.key));
        audit.countTries(order.step, 1);
        return (order.hasKey ? account.call(order.step, Once.key(order.step.requestKey())) : account.call(order.step))
                .whenComplete((result, thrown) -> {
                    if (thrown == null) {
                        onAnswer(order, result.toString());
                        audit.require(
                                window.has(past -> past.facts(Run.class)
                                        .anyMatch(run -> run.id == result && run.step.equals(order.step))),
                                Promise.LINEARIZABLE,
                                "%s has the result %d, which does not count",
                                order.step,
                                result);

                    } else {
                        onFailure(order, RaftException.of(thrown));
                    }
                });
    }

    private void onFailure(Order order, RaftException failure) {
        audit.saw(failure.kind() + " " + failure.certainty());
        audit.countTries(order.step, failure.certainty().mayHaveTakenEffect() ? 0 : -1);
        audit.require(
                failure.kind() != RaftException.Kind.APPLICATION
                        || failure.getMessage().contains(Rules.BUG),
                Promise.ATOMIC,
                "%s fails: %s",
                order.step,
                failure);
        Refusal.in(failure).ifPresent(refusal -> {
            if (refusal.code().equals(Refusal.KEY_REUSED)) {
                onReusedKey(order);
                return;
            }
            audit.require(
                    order.window.has(past -> switch (refusal.code()) {
                        case Refusal.EXISTS -> past.of(order.key).state != null;
                        case Refusal.NOT_FOUND -> past.of(order.key).state == null;
                        default ->
                            new Look(order.step.id())
                                    .expectedOf(past.of(order.key))
                                    .equals(refusal.getMessage());
                    }),
                    Promise.LINEARIZABLE,
                    "%s is %s",
                    order.step,
                    refusal);
            onAnswer(order, refusal.toString());
        });
    }

    private boolean isKept(Order order) {
        return nanos.getAsLong() - order.beginNanos < keyTime.toNanos()
                && order.lives.size() == 1
                && order.lives.equals(audit.serving(Account.shardOf(order.key)));
    }

    private void onReusedKey(Order order) {
        audit.saw(Refusal.KEY_REUSED);
        boolean ownsKey = isKept(order) && String.valueOf(order.answer.get()).startsWith(order.step + ": ");
        audit.require(
                !ownsKey && audit.isKeyTaken(order.key, order.step),
                Promise.ONCE,
                "no other command has the key of %s",
                order.step);
    }

    private void onAnswer(Order order, String text) {
        String answer = order.step + ": " + text;
        String before = order.answer.getAndSet(answer);
        audit.require(
                before == null || !isKept(order) || before.equals(answer),
                Promise.ONCE,
                "the key of %s has got %s, and then %s",
                order.step,
                before,
                answer);
    }

    private <T> CompletableFuture<T> read(
            String key, Supplier<CompletableFuture<T>> request, BiPredicate<Model, T> fits) {
        Audit.Window window = audit.open(Account.shardOf(key));
        return request.get().thenApply(answer -> {
            audit.require(
                    window.has(past -> fits.test(past.of(key), answer)),
                    Promise.LINEARIZABLE,
                    "%s was not %s meanwhile",
                    key,
                    answer);
            return answer;
        });
    }

    private CompletableFuture<?> query(EntityRef<Account> account, Look look) {
        return read(
                account.key(),
                () -> account.query(look),
                (model, text) -> look.expectedOf(model).equals(text));
    }

    CompletableFuture<?> find(EntityRef<Account> account) {
        return read(account.key(), account::find, (model, state) -> state.equals(Optional.ofNullable(model.state)));
    }

    private CompletableFuture<?> inspect(EntityAdmin admin, String key) {
        return read(
                key,
                () -> admin.inspect(key),
                (model, report) -> report.shard().equals(Account.shardOf(key))
                        && report.state()
                                .equals(Optional.ofNullable(model.state).map(Account::toString))
                        && report.timers().keys().stream()
                                .allMatch(timer -> model.timers.containsKey(timer)
                                        || model.tasks.keySet().stream()
                                                .map(StoredTask::resultTimer)
                                                .anyMatch(timer::equals))
                        && model.timers.entrySet().stream()
                                .allMatch(timer -> report.timers().keys().contains(timer.getKey())
                                        || audit.mayBeGone(timer.getValue().step())));
    }

    private CompletableFuture<?> inspectAsJson(EntityAdmin admin, String key) {
        return read(
                key,
                () -> admin.inspectAsJson(key),
                (model, lines) -> model.state == null
                        ? lines.stream().noneMatch(line -> line.contains("\"fee\""))
                        : lines.stream().anyMatch(line -> line.contains("\"run\":" + model.state.run())));
    }

    private CompletableFuture<?> keys(EntityAdmin admin, String key) {
        return read(
                key, () -> admin.keys("", 100), (model, page) -> page.keys().contains(key) == (model.state != null));
    }

    CompletableFuture<?> list(Entities<Account> accounts, List<String> shards, String after, int limit) {
        Map<String, Audit.Window> windows = shards.stream().collect(Collectors.toMap(shard -> shard, audit::open));
        return accounts.list(after, limit).thenAccept(page -> {
            List<String> covered = Account.keysOf(Account.typeOf(shards.get(0))).stream()
                    .filter(key -> key.compareTo(after) > 0
                            && key.compareTo(page.next().orElse(key)) <= 0)
                    .sorted()
                    .toList();
            Map<String, Account> listed = new HashMap<>();
            page.entries().forEach(entry -> listed.put(entry.key(), entry.value()));
            audit.require(
                    page.keys()
                                    .equals(covered.stream()
                                            .filter(listed::containsKey)
                                            .toList())
                            && (page.hasMore() ? listed.size() == limit : listed.size() <= limit)
                            && shards.stream()
                                    .allMatch(shard -> windows.get(shard)
                                            .has(past -> covered.stream()
                                                    .filter(key -> shards.size() == 1
                                                            || Account.shardOf(key)
                                                                    .equals(shard))
                                                    .allMatch(key ->
                                                            Objects.equals(past.of(key).state, listed.get(key))))),
                    Promise.LINEARIZABLE,
                    "the %d states after '%s' were not %s meanwhile",
                    limit,
                    after,
                    page);
        });
    }

    /** Pauses a class, makes a call that may create timers, messages and tasks, and resumes the class. */
    private CompletableFuture<?> pause(EntityAdmin admin, String commandClass, EntityRef<Account> account) {
        return admin.pause(commandClass)
                .thenCompose(none -> call(account, new Step(audit.nextId(), Step.Kind.CALL, 2, 0, 0, "")))
                .thenCompose(result -> admin.paused())
                .thenAccept(names -> names.forEach(name -> audit.saw("pause " + name)))
                .exceptionally(failure -> null)
                .thenCompose(none -> admin.resume(commandClass));
    }

    /** Retries or discards parked work. Without {@code includesPaused}, it leaves work that has never failed. */
    CompletableFuture<?> tend(EntityAdmin admin, int limit, boolean discardsAny, boolean includesPaused) {
        return admin.parked("", limit)
                .thenCompose(page -> CompletableFuture.allOf(page.values().stream()
                        .filter(work -> includesPaused || work.attempts() > 0)
                        .map(work -> {
                            audit.onRetry(work);
                            work.taskType()
                                    .ifPresent(type -> audit.require(
                                            type.equals(Account.NOTIFY.name()),
                                            Promise.TASK_GIVING_UP,
                                            "%s is parked although it has a fallback",
                                            work));
                            Optional<Step> unwanted = work.taskType()
                                    .map(type -> Step.resultOf(Long.parseLong(work.command())))
                                    .or(() -> audit.stepOf(work.command()))
                                    .filter(step -> step.isHopeless() || (discardsAny && step.bug() == 0));
                            unwanted.ifPresent(audit::onRefusedOrDiscarded);
                            audit.saw((unwanted.isPresent() ? "discard " : "repeat ")
                                    + (work.taskType().isPresent() ? "TASK" : work.kind()));
                            return unwanted.isPresent() ? admin.discard(work.id()) : admin.repeat(work.id());
                        })
                        .toArray(CompletableFuture<?>[]::new)));
    }

    /** Discards failing tasks, or ends their backoff. */
    CompletableFuture<?> tendFailingTasks(EntityAdmin admin, int limit, boolean discards) {
        return admin.failingTasks("", limit)
                .thenCompose(page -> CompletableFuture.allOf(page.values().stream()
                        .map(work -> {
                            audit.require(
                                    (work.attempts() > 0 || work.endedLeaders() >= 2)
                                            && !work.nextAttempt().equals(ParkedWork.WHEN_RESUMED)
                                            && Collections.frequency(page.keys(), work.id()) == 1,
                                    Promise.TASK_LISTING,
                                    "%s is listed as failing",
                                    work);
                            long task = Long.parseLong(work.command());
                            audit.saw((discards ? "discard" : "repeat") + " a failing task");
                            if (discards) {
                                audit.onRefusedOrDiscarded(Step.resultOf(task));
                                return admin.discard(work.id());
                            }
                            audit.tasks.onOperatorRetry(task);
                            return admin.repeat(work.id());
                        })
                        .toArray(CompletableFuture<?>[]::new)));
    }
}
