package dev.coracle.internal.state.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.DeletionReport;
import dev.coracle.EntryInfo;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Gap;
import dev.coracle.effects.GapReport;
import dev.coracle.effects.Returned;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.requests.effects.EffectReportCodec;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.EffectStateHandler;
import dev.coracle.internal.state.machine.EntryEnvelope;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EffectFormatsTest {
    private static final EffectId ID = new EffectId(3, 70, 1);
    private static final byte[] MESSAGE = new MessagePayload(7, 2, "type", new byte[] {1, 2}).encode();
    private static final List<EffectLogEntry> ENTRIES = List.of(
            new EffectLogEntry.Begin(-5, "a/1", true, 9),
            new EffectLogEntry.Keyed(1_000, new byte[] {'k'}, new byte[] {1}),
            new EffectLogEntry.Fire(),
            new EffectLogEntry.Acknowledge(4, Map.of(OutboxQueueId.ofTopic("t"), ID)),
            new EffectLogEntry.Resolve("a", 16),
            new EffectLogEntry.Receive(4, -5, "a/1", ID, ID, "no", MESSAGE),
            new EffectLogEntry.Release(9),
            new EffectLogEntry.AcceptGap("b"),
            new EffectLogEntry.StartRecording(),
            new EffectLogEntry.Digest(3, 9, -7, 2),
            new EffectLogEntry.FireTimer("c\u00ff", 4, 100, 90, 9),
            new EffectLogEntry.ExpireKeys(8),
            new EffectLogEntry.CloseGap("b", ID, new DeliveryReceipt(ID, 4)),
            new EffectLogEntry.CloseGroup(100, 9),
            new EffectLogEntry.StartNormalizing(),
            new EffectLogEntry.RecordOutcomes(),
            new EffectLogEntry.Keyed(0, new byte[] {'k'}, new byte[] {1}, new KeyMemoryBudget(64, 128)),
            new EffectLogEntry.ShrinkKeys(new KeyMemoryBudget(64, 128)),
            new EffectLogEntry.ReopenGroup(100),
            new EffectLogEntry.StartLevel10());

    private interface Parser {
        void parse(byte[] bytes) throws IOException, MalformedException;
    }

    /** Anything but these two exceptions fails the test. */
    private static void mutate(byte[] valid, Parser parser) {
        SplittableRandom random = new SplittableRandom(valid.length);
        for (int i = 0; i < 2_000; i++) {
            byte[] bytes = Arrays.copyOf(valid, i % 4 == 0 ? random.nextInt(1, valid.length + 9) : valid.length);
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                parser.parse(bytes);
            } catch (IOException | MalformedException refused) {
                assertThat(refused).isNotNull();
            }
        }
    }

    private static byte[] bytesOf(EffectState state) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        state.pin().writeTo(out);
        return out.toByteArray();
    }

    private static EffectState state(int timers) {
        EffectState state = new EffectState();
        state.origin = new EventSourceIdentity(-5, "a/1", true, 9);
        state.received.put(8L, ID);
        state.digests.start(5);
        state.digests.add(17);
        state.digests.endEntry(70);
        state.outboxes.resolve("b", 0);
        state.outboxes.add(OutboxQueueId.ofGroup("b"), new PendingEffect(ID, 5, "", MESSAGE));
        state.keys.put(new PendingEffect(ID, 5, "k\u00ff", new byte[9]));
        state.shrinkableKeys.whole.put(new PendingEffect(ID, 5, "shrunken", new byte[9]));
        state.shrinkableKeys.fit(new KeyMemoryBudget(0, 64), 0);
        for (int i = 0; i < timers; i++) {
            state.timers.put(new PendingEffect(new EffectId(3, 71, i), i % 7, "t" + i, new byte[i % 100]));
        }
        return state;
    }

    @Test
    void readsTheEntryThatReopensAGroup() throws MalformedException {
        byte[] data = {EntryEnvelope.EFFECTS, 24, 0, 0, 0, 0, 0, 0, 0, 100};
        assertThat(EffectLogEntry.decode(data)).isEqualTo(new EffectLogEntry.ReopenGroup(100));
        assertThat(EntryEnvelope.RequireVersion.in(data).level()).isEqualTo(11);
    }

    @Test
    void entriesAreReadAsTheyWereWrittenOrRefused() throws MalformedException {
        for (EffectLogEntry entry : ENTRIES) {
            assertThat(EffectLogEntry.decode(entry.encode()).encode()).isEqualTo(entry.encode());
            mutate(entry.encode(), EffectLogEntry::decode);
        }
        mutate(MessagePayload.returnOf(MESSAGE, "b", "no", 1).encode(), MessagePayload::decode);
    }

    @Test
    void aDamagedSnapshotIsReadOrRefused() throws IOException {
        mutate(bytesOf(state(3)), bytes -> new EffectState().restore(new ByteArrayInputStream(bytes)));
    }

    @Test
    void aPinnedStateOfManyPiecesIgnoresLaterChangesAndEndsWhereTheMachinesStateBegins() throws IOException {
        EffectState state = state(5_000);
        byte[] before = bytesOf(state);
        var pinned = state.pin();
        IntStream.range(0, 4_900).forEach(i -> state.timers.remove("t" + i));
        state.outboxes.acknowledge(OutboxQueueId.ofGroup("b"), ID);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        pinned.writeTo(out);
        out.write(42);

        InputStream in = new ByteArrayInputStream(out.toByteArray());
        EffectState restored = new EffectState();
        restored.restore(in);

        assertThat(in.readAllBytes()).containsExactly(42);
        assertThat(bytesOf(restored)).isEqualTo(before);
        assertThat(state.timers.takeDue(0).name()).isEqualTo("t4900");
        assertThat(state.timers.takeDue(0).name()).isEqualTo("t4907");
    }

    @Test
    void aKeyCountsUntilItsExpiryAndNoLonger() {
        IdempotentCommandApplier<Long> keys =
                new IdempotentCommandApplier<>(new EffectState(), Codec.int64(), new MemberLogger(""));
        EffectStateHandler.Commands<Long> machine = new EffectStateHandler.Commands<>() {
            @Override
            public Long apply(EntryInfo entry, byte[] command) {
                return entry.index();
            }

            @Override
            public <T> T onReturned(EntryInfo entry, Returned message, Supplier<T> code) {
                throw new AssertionError();
            }
        };
        LongFunction<ClientSessionTable.Outcome> at = millis -> keys.apply(
                EntryInfo.of(millis, Instant.ofEpochMilli(millis)),
                1,
                new EffectLogEntry.Keyed(millis + 100, new byte[] {'k'}, new byte[0]),
                machine);

        assertThat(at.apply(10)).isEqualTo(new ClientSessionTable.Outcome.Applied(10L));
        assertThat(at.apply(109)).isInstanceOf(ClientSessionTable.Outcome.Cached.class);
        assertThat(at.apply(110)).isEqualTo(new ClientSessionTable.Outcome.Applied(110L));
    }

    @Test
    void damagedReportsAreReadOrRefused() throws MalformedException {
        List<Gap> gaps = List.of(new Gap("a", "b", ID, EffectId.NONE, "text"));
        EffectsStatus status = new EffectsStatus(
                true,
                true,
                List.of(new EffectsStatus.Backlog(EffectsStatus.Kind.EVENTS, "t", 1, Duration.ZERO, ID, ID, "")),
                1,
                Duration.ZERO,
                2,
                3,
                List.of(),
                true,
                true,
                4,
                gaps,
                5,
                6,
                0,
                0,
                7,
                Duration.ofHours(8),
                true);
        byte[] deletion =
                EffectReportCodec.DELETION.encode(new DeletionReport(true, Map.of("a", status), Map.of("b", "silent")));
        assertThat(EffectReportCodec.DELETION.decode(deletion).dropped()).containsExactly(Map.entry("a", status));
        mutate(deletion, EffectReportCodec.DELETION::decode);
        mutate(
                EffectReportCodec.GAP_REPORT.encode(new GapReport(gaps, Map.of("b", "silent"), true)),
                EffectReportCodec.GAP_REPORT::decode);
        WireFormat<MessageDeliveryPositions> positions = WireFormat.fieldsOf(MessageDeliveryPositions.class);
        mutate(positions.encode(state(0).positions()), positions::decode);
    }
}
