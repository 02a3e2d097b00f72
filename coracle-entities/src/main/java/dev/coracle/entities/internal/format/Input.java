package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request to a shard, or an entry in the shard's log. Only {@link Batch} and {@link Letter} are stored in the log.
 *
 * <p>Several requests have a {@code shape} component. It is a checksum of the schema with which the caller will decode
 * the result.
 */
public sealed interface Input
        permits Batch,
                Letter,
                Input.Call,
                Input.Ask,
                Input.Find,
                Input.ListStates,
                Input.Inspect,
                Input.ListParked,
                Input.Unpark,
                Input.Pause,
                Input.Resume,
                Input.ListPaused {
    Codec<Input> CODEC = Codec.records(Input.class);

    /** A request to run a command on an entity, with an optional idempotency key. */
    record Call(
            String key, byte[] command, int shape, @Nullable String requestKey) implements Input {
        public Call {
            EntityStringValidator.entityKey(key);
            Objects.requireNonNull(command, "command");
            if (requestKey != null) {
                EntityStringValidator.checkKey("requestKey", requestKey, 1);
            }
        }
    }

    /** A request to run a query on an entity. */
    record Ask(String key, byte[] query, int shape) implements Input {
        public Ask {
            EntityStringValidator.entityKey(key);
            Objects.requireNonNull(query, "query");
        }
    }

    /** A request for an entity's state. The response is empty if the entity does not exist. */
    record Find(String key, int shape) implements Input {
        public Find {
            EntityStringValidator.entityKey(key);
        }
    }

    /** A request for a page of entity states. The response is a {@link Listing}. */
    record ListStates(String after, int limit, int shape) implements Input {
        public ListStates {
            EntityStringValidator.checkKey("after", after, 0);
            EntityStringValidator.checkLimit(limit);
        }
    }

    /** An operator's request to inspect an entity. The response is an {@code EntityReport}. */
    record Inspect(String key, int shape) implements Input {
        public Inspect {
            EntityStringValidator.entityKey(key);
        }
    }

    /** A request for a page of parked timers and messages. The response is a {@link Listing} of {@code ParkedWork}. */
    record ListParked(@Nullable WorkId after, int limit, int shape) implements Input {
        public ListParked {
            EntityStringValidator.checkLimit(limit);
        }
    }

    /**
     * A request to retry or discard a timer or message that was set aside (parked). The response is one byte if the
     * timer or message was found, and empty otherwise.
     */
    record Unpark(WorkId id, boolean discards) implements Input {
        public Unpark {
            Objects.requireNonNull(id, "id");
        }
    }

    /** A request to pause the timers and messages of one command class. The response lists the paused classes. */
    record Pause(String commandClass) implements Input {
        public Pause {
            Objects.requireNonNull(commandClass, "commandClass");
        }
    }

    /**
     * A request to resume the timers and messages of one command class. The response lists the classes that were paused
     * before this request.
     */
    record Resume(String commandClass) implements Input {
        public Resume {
            Objects.requireNonNull(commandClass, "commandClass");
        }
    }

    /** A request for the command classes that are paused in the shard. */
    record ListPaused() implements Input {
        public static final Codec<List<String>> CLASSES = Codec.list(Codec.utf8());
    }
}
