package dev.coracle.race.entities;

import dev.coracle.Codec;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityHost;
import dev.coracle.entities.Task;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.entities.BulkJobBenchmark.Customer;
import dev.coracle.race.entities.BulkJobBenchmark.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Sends commands that each cause one effect, and waits for all effects. The hosts must run in this process. */
enum EffectJob {
    NO_EFFECT,
    AN_EVENT,
    A_TIMER,
    A_MESSAGE,
    A_TASK;

    static final Task<Customer, Long> CHECK = Task.of("check", Long.class);

    private static final int MAX_COMMANDS = 100_000;
    private static final int IN_FLIGHT = 1024;
    private static final Topic<Long> NOTED = Topic.of("noted", Codec.int64());

    /** Gains a permit for each completed effect. */
    private static final Semaphore COMPLETED = new Semaphore(0);

    record Begin(EffectJob job, String recipient) implements Request, Command<Customer, Boolean> {
        @Override
        public Boolean run(Entity<Customer> customer) {
            customer.set(customer.state().plus(1));
            switch (job) {
                case NO_EFFECT -> COMPLETED.release();
                case AN_EVENT -> customer.emit(NOTED, 1L);
                case A_TIMER -> customer.schedule("soon", customer.now(), new Finish());
                case A_MESSAGE -> customer.send(BulkJobBenchmark.TYPE, recipient, new Finish());
                case A_TASK -> customer.start("check", CHECK, 1L);
            }
            return true;
        }
    }

    record Finish() implements Request, Command<Customer, Boolean> {
        @Override
        public Boolean run(Entity<Customer> customer) {
            customer.set(customer.state().plus(-1));
            COMPLETED.release();
            return true;
        }
    }

    static RaftHostBuilder addHandlers(RaftHostBuilder builder) {
        EntityHost.of(builder).handler(CHECK, (input, attempt) -> new Finish());
        return builder.publisher(NOTED, Publisher.blocking(events -> COMPLETED.release(events.size())));
    }

    /** Returns the number of commands for {@code count} customers. None gets two, whose timers or tasks would collide. */
    static int commands(int count) {
        return Math.min(count, MAX_COMMANDS);
    }

    /** Runs the job on {@code count} existing customers, and returns its duration in seconds. */
    double time(Entities<Customer> customers, int count) throws InterruptedException, BenchmarkFailedException {
        COMPLETED.drainPermits();
        Semaphore window = new Semaphore(IN_FLIGHT);
        CompletableFuture<?>[] calls = new CompletableFuture<?>[commands(count)];
        long beginNanos = System.nanoTime();
        for (int i = 0; i < calls.length; i++) {
            window.acquire();
            calls[i] = customers
                    .of("a" + i)
                    .call(new Begin(this, "a" + i * 7919L % count))
                    .whenComplete((result, error) -> window.release());
        }
        CompletableFuture.allOf(calls).join();
        if (!COMPLETED.tryAcquire(calls.length, 1, TimeUnit.MINUTES)) {
            throw new BenchmarkFailedException("only " + COMPLETED.availablePermits() + " effects have completed");
        }
        return (System.nanoTime() - beginNanos) / 1e9;
    }
}
