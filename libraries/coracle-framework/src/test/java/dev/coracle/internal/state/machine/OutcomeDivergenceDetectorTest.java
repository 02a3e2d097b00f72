package dev.coracle.internal.state.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.SessionId;
import dev.coracle.StateMachine;
import dev.coracle.ValueStateMachine;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.state.effects.EffectEntryApplier;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.node.Failure;
import dev.coracle.node.KeptState;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.SnapshotMetadata;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class OutcomeDivergenceDetectorTest {
    private static final long TERM = 2;
    private static final byte[] OWN_ENTRY = new EffectLogEntry.RecordOutcomes().encode();

    /** The time 7, and the outcomes from entry 2 on: applied twice, none, refused. Never change these bytes. */
    private static final String CONTEXT = "0000000000000007" + "004f" + "0000000000000002" + "410080";

    /** The unchecked outcomes at the end of a header in term 2, after entry 2 was refused. Never change these bytes. */
    private static final String KEPT = "0000000000000002" + "004f" + "0000000000000002" + "80";

    /** A follower's snapshot in term 2, after entry 2 was refused. Never change these bytes. */
    private static final String SNAPSHOT = "436f7261536e6170" + "00000006"
            + "0000001a03000000000000000100000000000000000000000b000000000000000005010000000000000027"
            + "00000000000000000000000000000002713cda7d" + KEPT;

    private final ByteArrayOutputStream marker = new ByteArrayOutputStream();

    /** A member that is at level 11 from entry 1 on. */
    private final class Member implements StateMachineSnapshotter {
        final ReplicatedState<Long, Long> state;
        long index;

        Member(long limit) {
            var machine = new ValueStateMachine<Long, Long, Long>(0L, Codec.int64(), (sum, cents) -> {
                if (cents > limit) {
                    throw new CommandRefusedException("too much");
                }
                return new ValueStateMachine.Next<>(sum + cents, sum + cents);
            });
            state = new ReplicatedState<>(
                    machine,
                    this,
                    Codec.int64(),
                    Codec.int64(),
                    null,
                    null,
                    CoracleLogFormat.INSTANCE,
                    new EffectEntryApplier<>(new MemberConfiguration<>(machine, Codec.int64(), Codec.int64())));
            apply(new EntryEnvelope.RequireVersion(CompatibilityVersion.LEVEL_11).encode());
        }

        Object apply(byte[] data) {
            return state.apply(++index, TERM, data);
        }

        Object deposit(long cents) {
            return apply(EntryEnvelope.wrap(Codec.int64().encode(cents)));
        }

        void record(byte... outcomes) {
            state.apply(++index, TERM, OWN_ENTRY, new OutcomeRecord(2, outcomes).toContext(0));
        }

        SnapshotMetadata applied() {
            return new SnapshotMetadata(index, TERM, ConfState.EMPTY);
        }

        @Override
        public StateMachine.PinnedState pin(long at, CompatibilityVersion required) {
            return out -> {};
        }

        @Override
        public Optional<StateMachine.PinnedState> pinDigest(CompatibilityVersion required) {
            return Optional.empty();
        }

        @Override
        public void restore(long at, boolean checkpoint, InputStream data) {}

        @Override
        public void keep(GroupMemberIdentity self, KeptState kept, StateMachine.PinnedState frameworkState) {
            try {
                frameworkState.writeTo(marker);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void resume(KeptState kept, FrameworkStateReader reader) {
            try {
                reader.read(new ByteArrayInputStream(marker.toByteArray()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Test
    void theLeadersRecordHasFixedBytes() {
        Member leader = new Member(10);
        leader.state.outcomes().onElected(TERM);
        leader.deposit(1);
        leader.deposit(2);
        leader.apply(OWN_ENTRY);
        leader.deposit(11);

        byte[] context = leader.state.outcomes().nextRecord(100).toContext(7);

        assertThat(HexFormat.of().formatHex(OWN_ENTRY)).isEqualTo("0413");
        assertThat(HexFormat.of().formatHex(context)).isEqualTo(CONTEXT);
        Entry skipped = SkippedEntryFlag.addTo(new Entry(1, 1, EntryType.NORMAL, OWN_ENTRY, context));
        assertThat(OutcomeRecord.in(skipped.context()).outcomes()).containsExactly(1, 1, 0, 2);
        assertThat(leader.state.outcomes().nextRecord(context.length - 2).last())
                .isEqualTo(3);
        assertThat(leader.state.outcomes().nextRecord(Long.BYTES)).isNull();
    }

    @Test
    void longRunsSurviveEncoding() {
        SplittableRandom random = new SplittableRandom(1);
        byte[] outcomes = new byte[5000];
        for (int i = 1; i < outcomes.length; i++) {
            outcomes[i] = random.nextInt(80) == 0 ? (byte) random.nextInt(3) : outcomes[i - 1];
        }

        assertThat(OutcomeRecord.in(new OutcomeRecord(9, outcomes).toContext(0)).outcomes())
                .isEqualTo(outcomes);
    }

    @Test
    void onlyTheLeaderThatRespondedRecords() {
        Member successor = new Member(10);
        successor.deposit(1);
        successor.state.outcomes().onElected(TERM + 1);

        assertThat(successor.state.outcomes().nextRecord(100)).isNull();
    }

    @Test
    void aSnapshotWaitsForTheRecordAndFailsIfItDiffers() {
        Member follower = new Member(10);
        follower.deposit(11);
        SnapshotMetadata snapshot = follower.applied();
        assertThat(follower.state.awaitsConfirmation(snapshot)).isTrue();

        follower.record(OutcomeRecord.APPLIED);

        assertThat(follower.state.awaitsConfirmation(snapshot)).isFalse();
        assertThat(follower.state.contradiction()).contains("refuses the command of entry 2");
        assertThat(follower.state.effectsMayPin()).isFalse();
    }

    @Test
    void aClosingCheckpointIsDiscardedUnlessItsOutcomesAreChecked() throws Exception {
        Member follower = new Member(10);
        follower.deposit(1);
        follower.apply(new EntryEnvelope.RequireVersion(CompatibilityVersion.CHECKPOINTS).encode());
        assertThat(follower.state.beginClosingCheckpoint(1)).isTrue();
        follower.state.snapshot(follower.applied()).writeTo(OutputStream.nullOutputStream());
        assertThat(follower.state.contradiction()).contains("has not been checked");

        follower.record(OutcomeRecord.APPLIED);

        assertThat(follower.state.contradiction()).isNull();
    }

    @Test
    void aDifferingMemberWithholdsLaterResults() {
        Member member = new Member(10);
        member.deposit(1);
        member.record(OutcomeRecord.REFUSED);

        assertThat(member.deposit(1))
                .isInstanceOfSatisfying(
                        Failure.class, failure -> assertThat(failure.kind()).isEqualTo(Failure.Kind.UNKNOWN));
    }

    @Test
    void entriesThatDoNotReachTheStateMachineAreNotCompared() {
        Member member = new Member(10);
        SessionId session = (SessionId) member.apply(new EntryEnvelope.OpenSession(5).encode());
        byte[] command =
                new EntryEnvelope.InSession(session, 1, 1, Codec.int64().encode(11L)).encode();
        member.apply(command);
        member.apply(command);
        member.apply(new EntryEnvelope.CloseSession(session).encode());
        member.apply(command);
        member.state.skips().inherit(member.index + 1);
        member.deposit(1);
        member.deposit(1);

        member.record(new byte[] {0, 2, 1, 0, 1, 1, 0});

        assertThat(member.state.outcomes().difference()).isNull();
        assertThat(member.state.outcomes().awaitsRecord(member.index, TERM)).isFalse();
    }

    @Test
    void aSnapshotThatCannotWaitKeepsItsUncheckedOutcomes() throws Exception {
        Member before = new Member(10);
        before.deposit(11);
        assertThat(snapshotOf(before)).isEqualTo(SNAPSHOT);

        Member differing = restore(before.applied());
        differing.record(OutcomeRecord.APPLIED);
        Member matching = restore(before.applied());
        matching.record(OutcomeRecord.REFUSED);

        assertThat(differing.state.outcomes().difference())
                .contains("refuses the command of entry 2", "replace the member with");
        assertThat(matching.state.outcomes().difference()).isNull();
        assertThat(matching.state.awaitsConfirmation(matching.applied())).isFalse();
    }

    @Test
    void theLeadersSnapshotEqualsAFollowers() throws Exception {
        Member leader = new Member(10);
        leader.state.outcomes().onElected(TERM);
        leader.deposit(11);

        assertThat(snapshotOf(leader)).isEqualTo(SNAPSHOT);
    }

    private static String snapshotOf(Member member) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        member.state.snapshot(member.applied()).writeTo(out);
        return HexFormat.of().formatHex(out.toByteArray());
    }

    private Member restore(SnapshotMetadata metadata) throws IOException {
        Member member = new Member(100);
        member.state.restore(metadata, new ByteArrayInputStream(HexFormat.of().parseHex(SNAPSHOT)));
        member.index = metadata.index();
        return member;
    }

    @Test
    void uncheckedOutcomesSurviveACleanRestart() throws Exception {
        Member before = new Member(10);
        SnapshotMetadata snapshot = before.applied();
        before.state.snapshot(snapshot).writeTo(OutputStream.nullOutputStream());
        before.deposit(11);
        before.state.keep(null, before.applied());
        assertThat(HexFormat.of().formatHex(marker.toByteArray())).endsWith(KEPT);

        Member after = new Member(100);
        after.index = before.index;
        after.state.resume(new KeptState(before.applied(), snapshot, 0, 0));
        after.record(OutcomeRecord.APPLIED);

        assertThat(after.state.outcomes().difference())
                .contains("refuses the command of entry 2", "Start the previous");
    }
}
