package dev.coracle.internal.state.effects;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import dev.coracle.effects.Returned;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.state.machine.ClientSessionTable.Outcome;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.node.Failure;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ShrinkableKeyTableTest {
    private static final long TEN_MINUTES = Duration.ofMinutes(10).toMillis();
    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final KeyMemoryBudget PLENTY = new KeyMemoryBudget(1 << 20, 1 << 20);
    private static final KeyMemoryBudget SHORT = new KeyMemoryBudget(0, 1 << 20);
    private static final KeyMemoryBudget NOTHING = new KeyMemoryBudget(0, 0);

    /** Refuses the command "no", and otherwise returns the entry's index. */
    private static final EffectStateHandler.Commands<Long> MACHINE = new EffectStateHandler.Commands<>() {
        @Override
        public Long apply(EntryInfo entry, byte[] command) {
            if (new String(command, UTF_8).equals("no")) {
                throw new CommandRefusedException("too poor");
            }
            return entry.index();
        }

        @Override
        public <T> T onReturned(EntryInfo entry, Returned message, Supplier<T> code) {
            throw new AssertionError();
        }
    };

    private final EffectState state = new EffectState();
    private final IdempotentCommandApplier<Long> applier =
            new IdempotentCommandApplier<>(state, Codec.int64(), new MemberLogger(""));
    private long nowMillis = 1_800_000_000_000L;
    private long index;

    private Outcome apply(EffectLogEntry.Keyed entry) {
        return applier.apply(EntryInfo.of(++index, Instant.ofEpochMilli(nowMillis)), 2, entry, MACHINE);
    }

    private Outcome apply(String key, String command, KeyMemoryBudget budget) {
        return apply(new EffectLogEntry.Keyed(0, key.getBytes(UTF_8), command.getBytes(UTF_8), budget));
    }

    private Failure.Kind failureOf(String key, String command) {
        return ((Outcome.Refused) apply(key, command, PLENTY)).kind();
    }

    private byte[] snapshot() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        state.pin().writeTo(out);
        return out.toByteArray();
    }

    @Test
    void aKeyKeepsItsResultWhileMemoryLasts() {
        apply("a", "pay", PLENTY);
        nowMillis += DAY - 1;
        apply("b", "pay", PLENTY);

        assertThat(apply("a", "pay", PLENTY)).isInstanceOf(Outcome.Cached.class);
    }

    @Test
    void aKeyIsNeitherShrunkNorDroppedWithinTenMinutes() {
        apply("a", "pay", NOTHING);
        nowMillis += TEN_MINUTES - 1;
        apply("b", "pay", NOTHING);
        assertThat(apply("a", "pay", NOTHING)).isInstanceOf(Outcome.Cached.class);
        assertThat(state.keyRetentionMillis(nowMillis)).isEqualTo(DAY);

        nowMillis++;
        apply("c", "pay", NOTHING);
        assertThat(state.hasKey("a", nowMillis)).isFalse();
        assertThat(state.keyRetentionMillis(nowMillis)).isEqualTo(TEN_MINUTES);
        assertThat(state.keyRetentionMillis(nowMillis + DAY)).isEqualTo(DAY);
    }

    @Test
    void aShrunkenKeyRemembersItsOutcomeAndItsCommandForADay() {
        apply("paid", "pay", SHORT);
        apply("refused", "no", SHORT);
        nowMillis += DAY - 1;
        apply("other", "pay", SHORT);

        assertThat(failureOf("paid", "pay")).isEqualTo(Failure.Kind.RESULT_GONE);
        assertThat(failureOf("refused", "no")).isEqualTo(Failure.Kind.COMMAND_REFUSED);
        assertThat(failureOf("paid", "paz")).isEqualTo(Failure.Kind.REFUSED_CONFIG);
        assertThat(failureOf("refused", "pay")).isEqualTo(Failure.Kind.REFUSED_CONFIG);
        assertThat(apply(new EffectLogEntry.Keyed(nowMillis + 1, "paid".getBytes(UTF_8), "pay".getBytes(UTF_8))))
                .as("a retry through a leader with keepKeys")
                .isInstanceOf(Outcome.Refused.class);

        nowMillis++;
        assertThat(apply("paid", "pay", SHORT)).isInstanceOf(Outcome.Applied.class);
        assertThat(state.counts().keys()).isEqualTo(2);
    }

    @Test
    void aKeyWithAFixedLifetimeNeverShrinks() {
        apply(new EffectLogEntry.Keyed(nowMillis + DAY, new byte[] {'a'}, new byte[0]));
        nowMillis += DAY - 1;
        apply("b", "", NOTHING);

        assertThat(apply("a", "", NOTHING)).isInstanceOf(Outcome.Cached.class);
    }

    @Test
    void exactlyTheKeysWithinTheReportedRetentionAreKnownWhileTheTableGrowsAndShrinks() throws IOException {
        int count = 0;
        for (int hashes : List.of(300, 3_000, 100, 0, 1_000)) {
            byte[] before = snapshot();
            var pinned = state.pin();
            for (int i = 0; i < 3_100; i++) {
                nowMillis += 10_000;
                apply("k" + count++, "pay", new KeyMemoryBudget(0, 17_000 + hashes * HashedKeyQueue.KEY_BYTES));
            }
            ByteArrayOutputStream written = new ByteArrayOutputStream();
            pinned.writeTo(written);
            assertThat(written.toByteArray()).isEqualTo(before);

            EffectState restored = new EffectState();
            restored.restore(new ByteArrayInputStream(snapshot()));
            for (EffectState each : List.of(state, restored)) {
                int known = (int) (each.keyRetentionMillis(nowMillis) / 10_000);
                assertThat(known).isGreaterThanOrEqualTo(60 + hashes);
                assertThat(IntStream.range(0, count)
                                .filter(key -> each.hasKey("k" + key, nowMillis))
                                .toArray())
                        .isEqualTo(IntStream.range(count - known, count).toArray());
            }
        }
    }

    @Test
    @Tag("slow")
    void eachKeyPerSecondNeedsATwentiethOf512MibForADay() {
        // Keys get an eighth of the heap, which some collectors report as a little less than configured.
        long bytes = (490L << 20) / 8 / 20;
        KeyMemoryBudget budget = new KeyMemoryBudget(bytes * 3 / 4, bytes);
        int count = 86_400;
        for (int key = 0; key < count; key++) {
            nowMillis += 1_000;
            apply("00000000-0000-4000-8000-0000" + (10_000_000 + key), "pay", budget);
        }

        assertThat(state.counts().keys()).isEqualTo(count);
        assertThat(state.keyRetentionMillis(nowMillis)).isEqualTo(DAY);
    }

    @Test
    void entriesAndSnapshotsKeepTheirBytes() throws Exception {
        List<byte[]> fixture = Files.readAllLines(Path.of("src/test/resources/shrinkable-keys-11.txt")).stream()
                .map(line -> HexFormat.of().parseHex(line.split(" ")[1]))
                .toList();
        KeyMemoryBudget budget = new KeyMemoryBudget(64, 384);
        apply("dropped", "pay", budget);
        apply("dropped too", "pay", budget);
        apply("paid", "pay", budget);
        apply("refused", "no", budget);
        apply("another", "pay", budget);
        nowMillis += TEN_MINUTES;
        apply("whole", "pay", budget);

        assertThat(List.of(
                        new EffectLogEntry.Keyed(0, new byte[] {'k'}, new byte[] {1}, budget).encode(),
                        new EffectLogEntry.ShrinkKeys(budget).encode(),
                        snapshot()))
                .map(HexFormat.of()::formatHex)
                .isEqualTo(fixture.stream().map(HexFormat.of()::formatHex).toList());
        state.restore(new ByteArrayInputStream(fixture.get(2)));
        assertThat(failureOf("paid", "pay")).isEqualTo(Failure.Kind.RESULT_GONE);
        assertThat(failureOf("refused", "no")).isEqualTo(Failure.Kind.COMMAND_REFUSED);
        assertThat(apply("whole", "pay", budget)).isInstanceOf(Outcome.Cached.class);
        assertThat(state.keyRetentionMillis(nowMillis)).isEqualTo(TEN_MINUTES);
    }
}
