package dev.coracle.entities.internal.local;

import dev.coracle.Codec;
import dev.coracle.effects.Once;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.SchemaRevision;
import dev.coracle.entities.Task;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.format.EntityConstants;
import dev.coracle.entities.internal.schema.EntitySchema;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * Runs a sample entity in memory before a host starts, so that the JVM loads and links the code of a shard's leader.
 * Followers do not run that code, so writes would otherwise wait for it when a restarted host first leads a shard. No
 * code of the application runs.
 */
public final class LeaderCodeWarmUp {
    private static final AtomicBoolean STARTED = new AtomicBoolean();

    private static final String NAME = "warm-up";
    private static final Topic<String> EVENTS = Topic.of(NAME, Codec.utf8());
    private static final Task<Sample, String> TASK = Task.of(NAME, String.class);

    @SchemaRevision(1)
    record OldSample(int group) {}

    @SchemaRevision(2)
    record Sample(int group, long changes) {}

    sealed interface OldRequest {
        record Start() implements OldRequest, Command<OldSample, Boolean> {
            @Override
            public Boolean run(Entity<OldSample> sample) {
                sample.create(new OldSample(1));
                return true;
            }
        }
    }

    sealed interface Request {
        record Start() implements Request, Command<Sample, Boolean> {
            @Override
            public Boolean run(Entity<Sample> sample) {
                sample.emit(EVENTS, "started");
                sample.schedule("timer", sample.now().plusSeconds(1), new Change());
                sample.start("task", TASK, "input");
                return true;
            }
        }

        record Change() implements Request, Command<Sample, Boolean> {
            @Override
            public Boolean run(Entity<Sample> sample) {
                sample.set(new Sample(1, sample.state().changes() + 1));
                return true;
            }
        }
    }

    private LeaderCodeWarmUp() {}

    /** Runs the warm-up on the calling thread, unless this JVM has already started it. */
    public static void runOnce() {
        if (STARTED.compareAndSet(false, true)) {
            // Running a command clears the thread's interrupt status.
            boolean interrupted = Thread.interrupted();
            try {
                run();
            } catch (RuntimeException | LinkageError e) {
                // The sample needs ASM, for example, which an application without searches may exclude.
                LoggerFactory.getLogger(EntityConstants.LOGGER_NAME).debug("the warm-up has ended early", e);
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    /** Runs commands, a migration, a search, a task and a timer, and returns the sample's final state. */
    static Sample run() {
        EntityType<OldSample> oldType =
                EntityType.of(NAME, OldSample.class, OldRequest.class).index("group");
        InProcessTestShards shards = new InProcessTestShards(Instant.EPOCH, List.of(oldType));
        clientOf(oldType, shards).of("sample").call(new OldRequest.Start()).join();

        EntityType<Sample> type = EntityType.of(NAME, Sample.class, Request.class)
                .index("group")
                .task(TASK)
                .migrate(OldSample.class, old -> new Sample(old.group(), 0));
        shards.services.add(TASK, (input, attempt) -> new Request.Change());
        shards.upgrade(type);
        Entities<Sample> samples = clientOf(type, shards);
        String key = samples.where("group", 1).list("", 1).join().keys().get(0);
        samples.of(key).call(new Request.Start(), Once.key("start")).join();
        shards.advance(Duration.ofSeconds(1));
        return samples.of(key).find().join().orElseThrow();
    }

    private static <S> Entities<S> clientOf(EntityType<S> type, InProcessTestShards shards) {
        return new EntityClient<>(EntitySchema.of(type), shards.router(NAME), null);
    }
}
