package dev.coracle.entities.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Table;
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
    static final EntityType<Account> TYPE =
            EntityType.of("accounts", Account.class, Request.class).tables(JOURNAL, NOTES);

    /** A second type, whose shards the operator deletes and creates again. */
    static final EntityType<Account> CARDS =
            EntityType.of("cards", Account.class, Request.class).tables(JOURNAL, NOTES);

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
