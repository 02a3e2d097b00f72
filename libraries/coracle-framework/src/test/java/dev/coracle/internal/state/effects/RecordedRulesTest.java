package dev.coracle.internal.state.effects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.state.directory.VerifiedLogRangeFile;
import dev.coracle.internal.state.machine.EffectStateHandler;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules of level 8, entry by entry. */
class RecordedRulesTest {
    private static final Topic<String> NEWS = Topic.of("news", Codec.utf8());

    /** A member whose commands are "NAME MILLIS", which schedules, "-NAME", which cancels, and "NAME", which a timer applies. */
    private static final class Member implements EffectStateHandler.Commands<Long> {
        final List<String> fired = new ArrayList<>();
        final ActiveValueStateMachine<String, Long, Long> machine;
        final EffectEntryApplier<String, Long> rules;
        long index;
        long nowMillis = 1000;

        Member(int version, int factor, ChecksumVerificationProgressFile store) {
            machine = new ActiveValueStateMachine<>(0L, Codec.int64(), (value, command, effects) -> {
                String[] words = command.split(" ", -1);
                if (words.length == 2) {
                    effects.schedule(words[0], Instant.ofEpochMilli(factor * Long.parseLong(words[1])), words[0]);
                } else if (command.startsWith("-")) {
                    effects.cancel(command.substring(1));
                } else {
                    fired.add(command);
                    if (factor > 1) {
                        effects.emit(NEWS, command);
                    }
                }
                return new ValueStateMachine.Next<>(value, value);
            });
            var settings = new MemberConfiguration<>(machine, Codec.utf8(), Codec.int64());
            settings.applicationVersion = version;
            rules = new EffectEntryApplier<>(settings, store);
            rules.onEntry(1);
            log(new EffectLogEntry.Begin(1, "a", true, 9));
            log(new EffectLogEntry.StartRecording());
        }

        Member(int version, int factor) {
            this(version, factor, ChecksumVerificationProgressFile.NONE);
        }

        Object log(EffectLogEntry entry) {
            Object result = rules.apply(EntryInfo.of(++index, Instant.ofEpochMilli(nowMillis)), entry.encode(), this);
            rules.afterEntry(index);
            return result;
        }

        Member command(String command) {
            apply(
                    EntryInfo.of(++index, Instant.ofEpochMilli(nowMillis)),
                    Codec.utf8().encode(command));
            rules.afterEntry(index);
            return this;
        }

        @Override
        public Long apply(EntryInfo entry, byte[] command) {
            rules.beforeCommand(entry);
            return rules.run(machine, Codec.utf8().decode(command), entry);
        }

        @Override
        public <T> T onReturned(EntryInfo entry, Returned message, Supplier<T> code) {
            return code.get();
        }
    }

    @ParameterizedTest
    @CsvSource({"a 100, timer a at 1970-01-01T00:00:00.200Z", "plain, 1 event(s) of news"})
    void aRunningMemberOfAnyVersionReportsADifferenceAndTakesNoSnapshot(String command, String effects) {
        EffectLogEntry.Digest recorded =
                new Member(2, 1).command(command).rules.state().nextDigest(2);
        for (int version : List.of(1, 2, 3)) {
            Member other = new Member(version, 2).command(command);
            other.log(recorded);
            assertThat(other.rules.detector().warnings().get(0))
                    .contains("entries 3 to 3", effects, "order of a set or map", "withholds its effects");
            assertThat(other.rules.mayPin()).isFalse();
            assertThat(other.rules.detector().mayAccept(recorded, false)).isEqualTo(version < 3);
        }
        Member same = new Member(3, 1).command(command);
        same.log(recorded);
        same.command("b 5").log(recorded);
        assertThat(same.rules.detector().warnings()).isEmpty();
    }

    @Test
    void aStartIsRefusedOnlyWhereTheMemberHadAgreed(@TempDir Path directory) {
        EffectLogEntry.Digest recorded =
                new Member(0, 1).command("a 100").rules.state().nextDigest(0);
        ChecksumVerificationProgressFile agreed =
                new VerifiedLogRangeFile(World.real().disk(), directory.resolve("agreed"), 1);
        new Member(0, 1, agreed).command("a 100").log(recorded);
        Member changed = new Member(0, 2, agreed).command("a 100");
        assertThat(changed.rules.mayPin()).isFalse();
        assertThatThrownBy(() -> changed.log(recorded)).isInstanceOf(EffectStateHandler.MismatchException.class);
        assertThat(new VerifiedLogRangeFile(World.real().disk(), directory.resolve("agreed"), 2).read())
                .isEqualTo(ChecksumVerificationProgressFile.Range.EMPTY);

        ChecksumVerificationProgressFile warned =
                new VerifiedLogRangeFile(World.real().disk(), directory, 1);
        for (int start = 0; start < 2; start++) {
            Member follower = new Member(0, 2, warned).command("a 100");
            follower.log(recorded);
            assertThat(follower.rules.detector().warnings()).hasSize(1);
            if (start == 0) {
                assertThat(follower.rules.mayPin()).isFalse();
                follower.rules.detector().accept();
            }
            assertThat(follower.rules.mayPin()).isTrue();
        }
    }

    @Test
    void aRecoveryKeepsOnlyARangeWithinItsLog(@TempDir Path directory) throws Exception {
        VerifiedLogRangeFile file = VerifiedLogRangeFile.ofReplica(World.real().disk(), directory);
        file.replace(new ChecksumVerificationProgressFile.Range(0, 9));
        file.beforeRecovery(10);
        assertThat(file.read().last()).isEqualTo(9);
        file.beforeRecovery(8);
        assertThat(file.read()).isEqualTo(ChecksumVerificationProgressFile.Range.EMPTY);
    }

    @Test
    void aRolledBackMemberStartsAlthoughTheNewerVersionHadAgreed(@TempDir Path directory) {
        ChecksumVerificationProgressFile store =
                new VerifiedLogRangeFile(World.real().disk(), directory, 1);
        Member upgraded = new Member(2, 2, store).command("a 100");
        EffectLogEntry.Digest recorded = upgraded.rules.state().nextDigest(2);
        upgraded.log(recorded);

        Member rolledBack = new Member(1, 1, store).command("a 100");
        rolledBack.log(recorded);

        assertThat(rolledBack.rules.detector().mismatch()).isNotNull();
    }

    @Test
    void theSnapshotOfAChangedApplicationKeepsItsMismatchUntilAnotherReplacesIt() throws IOException {
        Member leader = new Member(1, 1).command("a 100");
        EffectLogEntry.Digest recorded = leader.rules.state().nextDigest(1);
        leader.log(recorded);

        Member restored = new Member(1, 1);
        restored.rules.restore(snapshotOf(new Member(2, 2).command("a 100")));
        restored.log(recorded);
        assertThat(restored.rules.detector().mismatch()).isNotNull();

        restored.rules.restore(snapshotOf(leader));
        assertThat(restored.rules.detector().mismatch()).isNull();
        assertThat(restored.rules.detector().warnings()).isEmpty();
    }

    private static ByteArrayInputStream snapshotOf(Member member) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        member.rules.pin().writeTo(out);
        return new ByteArrayInputStream(out.toByteArray());
    }

    @Test
    void nothingIsCarriedOutBeforeItsDigest() {
        Member leader = new Member(0, 2).command("a 100").command("event");
        EffectState state = leader.rules.state();
        assertThat(state.dueTimers(1000, 9)).isEmpty();
        assertThat(state.batchAfter(OutboxQueueId.ofTopic("news"), EffectId.NONE, 999))
                .isNull();
        leader.log(state.nextDigest(0));
        assertThat(state.dueTimers(1000, 9)).hasSize(1);
        assertThat(state.batchAfter(OutboxQueueId.ofTopic("news"), EffectId.NONE, 999)
                        .items())
                .hasSize(1);
    }

    @Test
    void anOvertakenTimerDoesNotFire() {
        Member member = new Member(0, 1).command("a 100").command("b 200");
        var first = new EffectLogEntry.FireTimer("ca", 3, 100, 100, 4);
        var second = new EffectLogEntry.FireTimer("cb", 4, 200, 100, 4);
        assertThat(member.log(second)).as("the entry before it was lost").isEqualTo(false);
        assertThat(member.command("-a").log(first)).as("cancelled").isEqualTo(false);
        assertThat(member.command("a 50").log(first)).as("replaced").isEqualTo(false);
        assertThat(member.log(second)).as("an earlier one is new").isEqualTo(false);
        member.nowMillis = 199;
        assertThat(member.command("-a").log(second)).as("not due").isEqualTo(false);
        member.nowMillis = 200;
        member.log(second);
        member.log(second);
        assertThat(member.fired).containsExactly("b");
    }

    @Test
    void theNamedTimerFiresWhateverItsTimeIsHere() {
        Member member = new Member(0, 1).command("a 9000").command("unknown-to-the-leader 10");
        member.log(new EffectLogEntry.FireTimer("ca", 3, 100, 100, 4));
        assertThat(member.fired).containsExactly("a");
    }

    @Test
    void aClosedGroupAppliesNothingAndKeepsNoRefusal() {
        Member member = new Member(0, 1).command("a 100");
        var keyed = new EffectLogEntry.Keyed(9000, new byte[] {1}, Codec.utf8().encode("keyed"));
        var message = new EffectLogEntry.Receive(
                0,
                7,
                "b",
                EffectId.NONE,
                new EffectId(1, 1, 0),
                "",
                new MessagePayload(-1, 0, "type", Codec.utf8().encode("message")).encode());
        List<EffectLogEntry> entries = List.of(new EffectLogEntry.FireTimer("ca", 3, 100, 100, 3), keyed, message);
        member.log(new EffectLogEntry.CloseGroup(2000, 9));
        entries.forEach(member::log);
        assertThatThrownBy(() -> member.command("plain")).hasMessage(EffectState.CLOSED);
        assertThat(member.fired).isEmpty();
        member.nowMillis = 2000;
        entries.forEach(member::log);
        assertThat(member.fired).containsExactly("a", "keyed", "message");
    }
}
