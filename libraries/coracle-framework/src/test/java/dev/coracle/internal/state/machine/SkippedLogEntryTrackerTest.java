package dev.coracle.internal.state.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.Journal;
import dev.coracle.SessionId;
import dev.coracle.StartException;
import dev.coracle.internal.foundation.settings.LogEntryToSkip;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.requests.local.MemberFailureMessageBuilder;
import dev.coracle.internal.state.effects.EffectEntryApplier;
import dev.coracle.node.Failure;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SkippedLogEntryTrackerTest {
    private static final byte[] COMMAND = EntryEnvelope.wrap(new byte[] {'a'});
    private static final byte[] UNDECODABLE = EntryEnvelope.wrap(new byte[] {(byte) 0xff});

    private static ReplicatedState<String, Long> skipping(long... indexes) throws StartException {
        ReplicatedState<String, Long> replica = new ReplicatedState<>(
                new Journal(),
                StateMachineSnapshotter.ofStreams(new Journal()),
                Codec.utf8(),
                Codec.int64(),
                null,
                null,
                CoracleLogFormat.INSTANCE,
                new EffectEntryApplier<>(new MemberConfiguration<>(new Journal(), Codec.utf8(), Codec.int64())));
        for (long index : indexes) {
            replica.skips().add("skipEntry", new LogEntryToSkip(7, index), 7);
        }
        return replica;
    }

    @Test
    void severalCommandsAreSkippedWithoutBeingDecoded() throws Exception {
        ReplicatedState<String, Long> replica = skipping(2, 1, 9);

        assertThat(replica.apply(1, 1, UNDECODABLE)).isInstanceOf(Failure.class);
        assertThat(replica.apply(2, 1, COMMAND)).isInstanceOf(Failure.class);
        assertThat(replica.apply(3, 1, COMMAND)).isEqualTo(1L);
        assertThat(replica.skips().warnings()).singleElement().asString().contains("entry 9");
    }

    /** The contexts are a format. */
    @ParameterizedTest
    @CsvSource({"'', 53", "0000000000000053, 000000000000005353"})
    void theFlagInAnEntrySkipsIt(String plain, String flagged) throws Exception {
        byte[] context = HexFormat.of().parseHex(plain);
        Entry entry =
                SkippedEntryFlag.addTo(SkippedEntryFlag.addTo(new Entry(1, 1, EntryType.NORMAL, COMMAND, context)));

        assertThat(entry.context()).asHexString().isEqualTo(flagged);
        assertThat(skipping().apply(1, 1, COMMAND, entry.context())).isInstanceOf(Failure.class);
        assertThat(skipping().apply(1, 1, COMMAND, context)).isEqualTo(1L);
    }

    @Test
    void anUndecodableCommandIsNamedAndNotHashed() throws Exception {
        ReplicatedState<String, Long> replica = skipping();

        assertThatThrownBy(() -> replica.apply(1, 1, UNDECODABLE)).isInstanceOf(IllegalStateException.class);
        assertThat(MemberFailureMessageBuilder.of(replica.tracker().failed(), 7, "--skip-entry"))
                .contains("entry 1 cannot be decoded", "--skip-entry set to \"7:1\"");
        assertThat(replica.hash().index()).isZero();
    }

    @Test
    void entriesWithoutANewCommandAreNotSkipped() throws Exception {
        ReplicatedState<String, Long> plain = skipping();
        ReplicatedState<String, Long> skipping = skipping(1, 3, 4);
        byte[] inSession = new EntryEnvelope.InSession(new SessionId(1, 5), 1, 1, new byte[] {'a'}).encode();

        for (ReplicatedState<String, Long> replica : List.of(plain, skipping)) {
            replica.apply(1, 1, new EntryEnvelope.OpenSession(5).encode());
            replica.apply(2, 1, inSession);
            assertThat(replica.apply(4, 1, inSession)).isInstanceOf(ClientSessionTable.Outcome.Cached.class);
        }

        assertThat(skipping.hash().end()).isEqualTo(plain.hash().end());
        assertThat(skipping.skips().warnings()).isEmpty();
    }
}
