package dev.coracle.entities.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** The state of an entity: the last run that has set it, and the fee of that run's host. */
record Account(long run, int fee) {
    /** Has a row for each run, by which the audit recognizes the runs in a batch. */
    static final Table<Long, Long> JOURNAL = Table.of("journal", Long.class, Long.class);

    static final Table<String, Long> NOTES = Table.of("notes", String.class, Long.class);
    static final Topic<Long> BOOKED = Topic.of("booked", Codec.int64());
    static final Duration TASK_TIMEOUT = Duration.ofMillis(150);
    static final int TASK_SLOTS = 2;
    static final int CHARGE_ATTEMPTS = 2;

    /** A type of task that is retried, and then runs a fallback. The input of a task is its unique ID. */
    static final Task<Account, Long> CHARGE = task("charge", CHARGE_ATTEMPTS).fallback((task, reason) -> {
        Rules.CURRENT.get().audit().tasks.onFallback(task);
        return Step.resultOf(task);
    });

    /** A type of task that is parked after its first failure. */
    static final Task<Account, Long> NOTIFY = task("notify", 1);

    static final EntityType<Account> TYPE = type("accounts");

    /** A second type, whose shards the operator deletes and creates again. */
    static final EntityType<Account> CARDS = type("cards");

    /** Has no shards, so the framework returns the messages to {@link #NOBODY}. */
    static final EntityType<Account> NOWHERE = EntityType.of("nowhere", Account.class, Request.class);

    static final String NOBODY = "nobody";
    static final int SHARDS_PER_TYPE = 2;
    static final List<String> SHARDS =
            Stream.of(TYPE, CARDS).flatMap(type -> shardsOf(type).stream()).toList();

    /** Two of each shard. A key begins with the name of its type. */
    static final List<String> KEYS = SHARDS.stream()
            .flatMap(shard -> IntStream.range(0, 99)
                    .mapToObj(i -> typeOf(shard).name() + i)
                    .filter(key -> shardOf(key).equals(shard))
                    .limit(2))
            .toList();

    sealed interface Request permits Step, Look {}

    private static Task<Account, Long> task(String name, int attempts) {
        return Task.<Account, Long>of(name, Long.class)
                .timeout(TASK_TIMEOUT)
                .concurrency(TASK_SLOTS)
                .giveUpAfter(attempts);
    }

    private static EntityType<Account> type(String name) {
        return EntityType.of(name, Account.class, Request.class)
                .tables(JOURNAL, NOTES)
                .task(CHARGE)
                .task(NOTIFY);
    }

    /** The type of a key or a group. Only accounts are copied. */
    static EntityType<Account> typeOf(String name) {
        return name.equals(NOBODY) ? NOWHERE : isCard(name) ? CARDS : TYPE;
    }

    static boolean isCard(String name) {
        return name.startsWith(CARDS.name());
    }

    static List<String> shardsOf(EntityType<?> type) {
        return IntStream.range(0, SHARDS_PER_TYPE)
                .mapToObj(i -> type.name() + "/" + i)
                .toList();
    }

    static List<String> keysOf(EntityType<?> type) {
        return KEYS.stream().filter(key -> key.startsWith(type.name())).toList();
    }

    static String shardOf(String key) {
        CRC32C checksum = new CRC32C();
        checksum.update(key.getBytes(UTF_8));
        return typeOf(key).name() + "/" + checksum.getValue() % SHARDS_PER_TYPE;
    }

    static String keyIn(String shard) {
        return KEYS.get(2 * SHARDS.indexOf(shard));
    }
}
