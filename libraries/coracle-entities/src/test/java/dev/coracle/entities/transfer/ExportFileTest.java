package dev.coracle.entities.transfer;

import static dev.coracle.entities.transfer.Wallet.WALLETS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Table;
import dev.coracle.entities.internal.format.ExportImportRequest;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.internal.access.FrameworkAccess;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ExportFileTest {
    private static final Table<String, Sample> PARTS = Table.of("parts", String.class, Sample.class);
    private static final Table<Long, String> NOTES = Table.of("notes", Long.class, String.class);
    private static final EntityType<Sample> SAMPLES =
            EntityType.of("samples", Sample.class, Request.class).tables(PARTS, NOTES);

    enum Color implements Shape {
        RED,
        GREEN
    }

    sealed interface Shape {}

    record Box(int width) implements Shape {}

    record Times(
            Instant instant,
            Duration duration,
            ZonedDateTime zoned,
            OffsetDateTime offset,
            LocalDateTime local,
            LocalDate date,
            LocalTime time,
            OffsetTime offsetTime,
            Year year,
            YearMonth month,
            MonthDay day,
            Period period,
            ZoneId zone,
            ZoneOffset zoneOffset) {}

    record Sample(
            long number,
            Byte small,
            double real,
            float single,
            BigDecimal decimal,
            BigInteger big,
            char letter,
            boolean flag,
            String text,
            UUID id,
            URI uri,
            Currency currency,
            Times times,
            Optional<Optional<Shape>> shape,
            Map<Long, Set<Color>> colors,
            Map<Box, String> labels,
            List<Sample> children) {}

    sealed interface Request extends Command<Sample, Sample> {}

    record Put(Sample sample, int notes) implements Request {
        @Override
        public Sample run(Entity<Sample> entity) {
            entity.set(sample);
            entity.table(PARTS).put(entity.key(), sample);
            IntStream.range(0, notes).forEach(i -> entity.table(NOTES).put(i - 2L, "n".repeat(100)));
            entity.schedule(entity.key(), Instant.MAX, this);
            return sample;
        }
    }

    private static Sample sample(Random random, int depth) {
        ZonedDateTime time = Instant.ofEpochSecond(random.nextLong() >> 24, random.nextInt(1_000_000_000))
                .atZone(ZoneId.of("Europe/Oslo"));
        double[] reals = {Double.NaN, Double.NEGATIVE_INFINITY, -0.0, Double.longBitsToDouble(random.nextLong())};
        return new Sample(
                random.nextLong(),
                random.nextBoolean() ? null : (byte) random.nextInt(),
                reals[random.nextInt(reals.length)],
                Float.intBitsToFloat(random.nextInt()),
                new BigDecimal(BigInteger.valueOf(random.nextLong()).multiply(BigInteger.TEN), random.nextInt(60) - 30),
                new BigInteger(random.nextInt(5000), random),
                (char) (random.nextBoolean() ? 0xd800 : random.nextInt()),
                random.nextBoolean(),
                random.nextBoolean() ? null : text(random),
                new UUID(random.nextLong(), random.nextLong()),
                URI.create("urn:x:" + random.nextInt()),
                Currency.getInstance("NOK"),
                new Times(
                        time.toInstant(),
                        Duration.ofNanos(random.nextLong()),
                        time,
                        time.toOffsetDateTime(),
                        time.toLocalDateTime(),
                        time.toLocalDate(),
                        time.toLocalTime(),
                        time.toOffsetDateTime().toOffsetTime(),
                        Year.from(time),
                        YearMonth.from(time),
                        MonthDay.from(time),
                        Period.ofDays(random.nextInt()),
                        time.getZone(),
                        time.getOffset()),
                List.<Optional<Optional<Shape>>>of(
                                Optional.empty(),
                                Optional.of(Optional.empty()),
                                Optional.of(Optional.of(Color.RED)),
                                Optional.of(Optional.of(new Box(3))))
                        .get(random.nextInt(4)),
                Map.of(random.nextLong(), Set.of(Color.values()), 0L, Set.of()),
                random.nextBoolean() ? null : Map.of(new Box(1), text(random), new Box(-1), ""),
                depth == 0 ? List.of() : List.of(sample(random, depth - 1)));
    }

    private static String text(Random random) {
        return random.ints(1 + random.nextInt(6), 0, 9)
                .mapToObj(List.of("a", "b", "\"", "\\", "\n", "\0", "é", "\u2028", "\ud83d\ude00")::get)
                .collect(Collectors.joining());
    }

    private static TransferCluster start(int shards, EntityType<?>... types) {
        return new TransferCluster(shards, 1, shards, builder -> {}, types);
    }

    @Test
    void generatedDataGivesEqualFilesWithAnyNumberOfShards() throws IOException {
        long seed = Long.getLong("coracle.seed", 1);
        System.out.println("ExportFileTest: seed " + seed);
        Random random = new Random(seed);
        Map<String, Put> puts = new HashMap<>();
        IntStream.range(0, 100)
                .forEach(i -> puts.put(text(random), new Put(sample(random, 1), i == 99 ? 5000 : i % 5)));
        String file;
        try (TransferCluster first = start(3, SAMPLES)) {
            puts.forEach((key, put) ->
                    first.entities(SAMPLES).of(key).call(put, Once.key("k")).join());
            file = first.export("samples");
        }
        assertThat(file.lines().filter(line -> line.startsWith("{\"kind\":\"row\"")))
                .hasSize(puts.values().stream().mapToInt(put -> 1 + put.notes).sum());
        try (TransferCluster second = start(2, SAMPLES)) {
            assertThat(second.check("samples", file).items())
                    .isEqualTo(file.lines().count() - 2);
            assertThat(second.load("samples", file)).isEqualTo(file.lines().count() - 2);
            assertThat(second.export("samples")).isEqualTo(file);
            puts.forEach((key, put) -> {
                assertThat(second.entities(SAMPLES).of(key).find().join()).contains(put.sample);
                assertThat(second.entities(SAMPLES)
                                .of(key)
                                .call(put, Once.key("k"))
                                .join())
                        .isEqualTo(put.sample);
            });
        }
    }

    @Test
    void versionOneOfTheFileAndTheFenceKeepTheirBytes() throws IOException {
        String file = Files.readString(Path.of("src/test/resources/export-1.jsonl"));
        try (TransferCluster cluster =
                new TransferCluster(2, 1, 2, host -> FrameworkAccess.get().claimLevel(host, 10), WALLETS)) {
            cluster.load("wallets", file);
            assertThat(cluster.export("wallets")).isEqualTo(file);
        }
        ShardFence fence = new ShardFence(
                new ShardFence.Freeze(1, List.of("b"), true),
                new ShardFence.Import(2, ShardFence.Phase.LOADED, 3, 4, 1));
        assertThat(HexFormat.of()
                        .formatHex(ShardRequest.CODEC.encode(new ExportImportRequest.SetFence(ShardFence.NONE, fence))))
                .isEqualTo("0953657446656e63650301030402020262020604074c4f41444544060802");
    }

    interface Later {
        record Purse(long bookings, BigDecimal euros) {}

        sealed interface Request extends Command<Purse, Long> {}

        record Book(String note, long cents) implements Request {
            @Override
            public Long run(Entity<Purse> purse) {
                throw new Refusal("ran", "the command has run");
            }
        }

        record Pay(long cents, String to) implements Request {
            @Override
            public Long run(Entity<Purse> purse) {
                throw new Refusal("ran", "the command has run");
            }
        }

        Table<Long, Long> LEDGER = Table.of("ledger", Long.class, Long.class);
        EntityType<Purse> TYPE = EntityType.of("wallets", Purse.class, Request.class)
                .tables(LEDGER)
                .renamedTable(LEDGER, "bookings")
                .droppedTask("charge")
                .migrate(Wallet.class, old -> new Purse(old.bookings(), BigDecimal.valueOf(old.cents(), 2)));
    }

    @Test
    void aLaterVersionConvertsTheFileAndRecognizesRetries() throws IOException {
        String file = Files.readString(Path.of("src/test/resources/export-1.jsonl"));
        for (int shards = 1; shards <= 2; shards++) {
            try (TransferCluster cluster = start(shards, Later.TYPE)) {
                cluster.load("wallets", file);
                var ann = cluster.entities(Later.TYPE).of("ann");
                assertThat(ann.find().join().orElseThrow().euros()).hasToString("0.73");
                assertThat(ann.call(new Later.Pay(13, "ann"), Once.key("first")).join())
                        .isEqualTo(87);
                assertThatThrownBy(ann.call(new Later.Pay(14, "ann"), Once.key("first"))::join)
                        .hasMessageContaining("already used by another command");
                file = cluster.export("wallets");
                assertThat(file)
                        .contains("\"table\":\"ledger\"", "\"commandSchema\"")
                        .doesNotContain("\"kind\":\"task\"");
            }
        }
    }

    @Test
    void aSimpleFileIsAcceptedAsPeopleSaveIt() throws IOException {
        String ann = "{\"key\":\"é\",\"state\":{\"cents\":9007199254740993,\"bookings\":0}}";
        String bob = "{ \"state\": {\"bookings\": 2.0,\n\"cents\": \"-5\"}, \"key\": 17 }";
        for (byte[] file : List.of(
                ("\ufeff" + ann + "\r\n\r\n \t\r\n" + bob).getBytes(UTF_8),
                ("[" + ann + ",\r" + bob + "]\n").getBytes(UTF_8))) {
            try (TransferCluster cluster = start(2, WALLETS)) {
                cluster.load("wallets", file);
                assertThat(cluster.entities(WALLETS).list("", 9).join().values())
                        .containsExactly(new Wallet(-5, 2), new Wallet(9007199254740993L, 0));
                assertThat(EntityAdmin.of(cluster.client, "wallets")
                                .keys("17", 9)
                                .join()
                                .keys())
                        .containsExactly("é");
            }
        }
    }

    @Test
    void anEmptyFileIsRefusedAndTimersKeepTheirOrder() throws IOException {
        try (TransferCluster cluster = new TransferCluster(1, 1, 1, builder -> {}, WALLETS)) {
            assertThatThrownBy(() -> cluster.load("wallets", "")).hasMessageContaining("the file is empty");
            String timer =
                    "{'kind':'timer','key':'a','name':'%s','time':'2999-01-01T00:00:00Z','command':{'Book':{'cents':1}}}\n";
            String file = "{'key':'a','state':{'cents':1,'bookings':0}}\n" + timer.formatted("settle")
                    + timer.formatted("close");
            cluster.load("wallets", file.replace('\'', '"'));
            assertThat(cluster.export("wallets")).containsSubsequence("\"settle\"", "\"close\"");
        }
    }

    @Test
    void aBadLineIsReportedWithItsNumberAndField() throws IOException {
        String good = "{\"key\":\"a\",\"state\":{\"cents\":1,\"bookings\":0}}\r\n\r\n";
        String cases = """
                {'key':'b','state':{'cents':1.5,'bookings':0}}  | state.cents: is 1.5, but must be a whole number
                {'key':'b','state':{'cents':'1,000'}}           | state.cents: is "1,000"
                {'key':'b','state':{'cents':null}}              | state.cents: is null
                {'key':'b','state':{'cents':1}}                 | state.bookings: is missing
                {'key':'b','state':{'cent':1}}                  | state.cent: is not a known field
                {'key':'b','state':{'cents':1,'cents':2}}       | state.cents: is not valid JSON
                {'key':'b','state':{'cents':1                   | state.cents: is not valid JSON
                {'key':'é'}                                     | key: is not valid JSON in UTF-8
                {'key':'b','cents':1}                           | cents: is not a known field
                {'key':'b','state':null}                        | state: must not be null
                {'key':'b'}                                     | state: is missing
                {'state':{'cents':1,'bookings':0}}              | key: "" has 0 bytes
                {'key':'a','state':{'cents':2,'bookings':0}}    | key: is a duplicate
                {'kind':'row','key':'b','table':'bookings','rowKey':1,'value':2} | key: "b" has no state
                {'kind':'row','key':'a','table':'notes','rowKey':1,'value':2}    | rowKey: the type has no "key of notes"
                {'kind':'timer','key':'a','name':'t','time':'2030-01-01 10:00'}  | time: is "2030-01-01 10:00"
                {'kind':'header','version':3}                   | version: 3 must be 1 or 2
                {'kind':'end','items':2}                        | items: is 2, but the file has 1
                key,cents                                       | is not valid JSON
                """;
        try (TransferCluster cluster = start(1, WALLETS)) {
            cases.lines().map(line -> line.split(" +\\| ")).forEach(bad -> {
                byte[] file = (good + bad[0].replace('\'', '"')).getBytes(ISO_8859_1);
                assertThatThrownBy(() -> cluster.check("wallets", file)).hasMessageStartingWith("line 3: " + bad[1]);
                assertThatThrownBy(() -> cluster.load("wallets", file)).hasMessageStartingWith("line 3: " + bad[1]);
            });
            for (String encoding : List.of("ISO-8859-1", "UTF-16", "UTF-16LE", "x-UTF-16LE-BOM", "UTF-32")) {
                assertThatThrownBy(() -> cluster.check("wallets", "{\"key\":\"é\"}".getBytes(encoding)))
                        .hasMessageStartingWith("line 1: ")
                        .hasMessageContaining("save the file as UTF-8");
            }
            String export = Files.readString(Path.of("src/test/resources/export-1.jsonl"));
            assertThatThrownBy(() -> cluster.load("wallets", export.substring(0, export.lastIndexOf('{'))))
                    .hasMessageContaining("truncated");
            assertThat(cluster.load("wallets", good)).isOne();
            assertThat(cluster.entities(WALLETS).list("", 9).join().keys()).containsExactly("a");
        }
    }
}
