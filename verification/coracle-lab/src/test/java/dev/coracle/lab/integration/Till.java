package dev.coracle.lab.integration;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import dev.coracle.internal.access.FrameworkAccess;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import dev.coracle.rocksdb.RocksDbStateMachine;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The application whose effects the releases have stored, so its rules must not change. It has a sum, which each command returns.
 * It also runs on the jars of a release.
 */
public interface Till extends ActiveStateMachine<String, Long> {
    Topic<Long> SUMS = Topic.of("sums", Codec.int64());
    GroupType<String, Long, Till> TILL = type("till");
    GroupType<String, Long, Till> TENANT = type("tenant");

    /** A time at which all stored timers are due. */
    Instant FUTURE = Instant.parse("2100-07-01T00:00:00Z");

    final class OnHeap extends ActiveValueStateMachine<String, Long, Long> implements Till {
        OnHeap() {
            super(0L, Codec.int64(), (sum, command, effects) -> {
                long next = Till.next(sum, command, effects);
                return new Next<>(next, next);
            });
        }
    }

    final class OnDisk extends RocksDbStateMachine<String, Long> implements Till {
        private static final byte[] KEY = "sum".getBytes(StandardCharsets.UTF_8);

        /** Programs of release 4d560711 need this to get their effects. */
        @Override
        public Long apply(String command, EntryInfo entry) {
            return Till.super.apply(command, entry);
        }

        @Override
        public Long apply(String command, Effects<String> effects) {
            long next = Till.next(value(), command, effects);
            put(KEY, Codec.int64().encode(next));
            return next;
        }

        @Override
        public Long value() {
            byte[] stored = get(KEY);
            return stored == null ? 0 : Codec.int64().decode(stored);
        }
    }

    Long value();

    @Override
    default Optional<String> onReturned(Returned message) {
        return message.commandFor(recipient(message.recipient())).map(command -> command.replace("add", "refund"));
    }

    /** The numbers of timers, keys and returned messages, and each backlog with its count. */
    static String pending(EffectsStatus status) {
        return status.timers() + " " + status.keys() + " " + status.returned() + " "
                + status.backlogs().stream()
                        .filter(backlog -> backlog.count() > 0)
                        .map(backlog -> backlog.name() + " " + backlog.count())
                        .sorted()
                        .toList();
    }

    /** The real world with a calendar that is ahead of the system's. */
    static World world(long aheadMillis) {
        World real = World.real();
        return new World(ahead(real.clock(), aheadMillis), real.disk(), real.random(), real.threads(), real.networks());
    }

    /** Starts a host whose wall clock is ahead, also on the jars of a release that has its {@code World} elsewhere. */
    static RaftHost start(RaftHostBuilder builder, long aheadMillis) throws Exception {
        boolean isPublic = Till.class.getResource("/dev/coracle/World.class") != null;
        if (!isPublic && Till.class.getResource("/dev/coracle/internal/world/World.class") == null) {
            return FrameworkAccess.get().start(builder, world(aheadMillis));
        }
        Class<?> type = Class.forName(isPublic ? "dev.coracle.World" : "dev.coracle.internal.world.World");
        Object real = type.getMethod("real").invoke(null);
        List<Object> parts = new ArrayList<>();
        for (RecordComponent component : type.getRecordComponents()) {
            Object part = component.getAccessor().invoke(real);
            parts.add(part instanceof Clock clock ? ahead(clock, aheadMillis) : part);
        }
        Object world = type.getConstructors()[0].newInstance(parts.toArray());
        return (RaftHost)
                (isPublic
                        ? RaftHostBuilder.class.getMethod("start", type).invoke(builder, world)
                        : FrameworkAccess.class
                                .getMethod("start", RaftHostBuilder.class, type)
                                .invoke(FrameworkAccess.get(), builder, world));
    }

    private static Clock ahead(Clock real, long aheadMillis) {
        return new Clock() {
            @Override
            public long nanoTime() {
                return real.nanoTime();
            }

            @Override
            public long timeMillis() {
                return real.timeMillis() + aheadMillis;
            }
        };
    }

    static GroupType<String, Long, Till> typeOf(String group) {
        return group.startsWith("t-") ? TENANT : TILL;
    }

    private static GroupType<String, Long, Till> type(String name) {
        return GroupType.<String, Long, Till>of(name, group -> new OnHeap(), Codec.utf8(), Codec.int64())
                .commandVersion(command -> command.equals("add 1000") ? 2 : 0)
                .catchUpEntries(1)
                .replicas(3);
    }

    private static Recipient<String> recipient(String group) {
        return typeOf(group).recipient(group);
    }

    /** The commands are "add N", "refund N", "at MILLIS NAME N", "cancel NAME" and "send N GROUP [KEY]". */
    private static long next(long sum, String command, Effects<String> effects) {
        if (command.equals("add 13")) {
            throw new CommandRefusedException("not 13");
        }
        String[] words = command.split(" ", -1);
        long next = sum;
        switch (words[0]) {
            case "add", "refund" -> {
                next += Long.parseLong(words[1]);
                effects.emit(SUMS, next);
            }
            case "at" -> effects.schedule(words[2], Instant.ofEpochMilli(Long.parseLong(words[1])), "add " + words[3]);
            case "cancel" -> effects.cancel(words[1]);
            case "send" -> {
                next -= Long.parseLong(words[1]);
                Recipient<String> recipient = recipient(words[2]);
                effects.send(words.length > 3 ? recipient.of(words[3]) : recipient, "add " + words[1]);
            }
            default -> throw new IllegalArgumentException(command);
        }
        return next;
    }
}
