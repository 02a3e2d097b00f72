package dev.coracle.internal.state.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.SessionId;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import org.junit.jupiter.api.Test;

class EncodingsTest {
    private static final long HIGH = 0x8000_0000_0000_0001L;

    private static MemberTable table() {
        SortedMap<Long, MemberTable.Details> news = MemberIds.byId();
        news.put(1L, new MemberTable.Details("127.0.0.1:60061", 7));
        news.put(HIGH, new MemberTable.Details("[::1]:60062", 0));
        ConfState all = new ConfState(List.of(1L, 2L), List.of(HIGH), List.of(), List.of(), false);
        ConfState fewer = new ConfState(List.of(1L), List.of(HIGH), List.of(), List.of(), false);
        return MemberTable.EMPTY.withConfiguration(all, news).withConfiguration(fewer, MemberIds.byId());
    }

    @Test
    void memberTablesAreReadAsWritten() throws Exception {
        MemberTable table = table();
        assertThat(table.members().keySet()).containsExactly(1L, HIGH);
        assertThat(table.removed()).containsExactly(2L);
        assertThat(table.nextId()).isEqualTo(HIGH + 1);
        assertThat(MemberTable.decode(table.encode())).isEqualTo(table);
    }

    @Test
    void anIncarnationThatIsKnownStays() {
        MemberTable table = table().withDetails(1, "127.0.0.1:1", 8)
                .withDetails(HIGH, "", 9)
                .withDetails(5, "x:1", 5);
        assertThat(table.member(1)).isEqualTo(new MemberTable.Details("127.0.0.1:1", 7));
        assertThat(table.member(HIGH)).isEqualTo(new MemberTable.Details("[::1]:60062", 9));
        assertThat(table.member(5)).isNull();
    }

    @Test
    void everyTruncationIsNoticed() {
        byte[] bytes = table().encode();
        for (int length = 0; length < bytes.length; length++) {
            byte[] cut = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> MemberTable.decode(cut)).isInstanceOf(MalformedException.class);
        }
        assertThatThrownBy(() -> MemberTable.decode(Arrays.copyOf(bytes, bytes.length + 1)))
                .isInstanceOf(MalformedException.class);
    }

    @Test
    void aSnapshotsHeadLeavesTheRestToTheApplication() throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ClientSessionTable sessions = new ClientSessionTable();
        sessions.open(7, HIGH);
        AppliedEntryHashChain.Point hash = new AppliedEntryHashChain.Point(3, 5, -7);
        new SnapshotHeader(table(), sessions.pin(), hash).write(out);
        out.write(42);
        ByteArrayInputStream in = new ByteArrayInputStream(out.toByteArray());
        SnapshotHeader read = SnapshotHeader.read(in);
        assertThat(read.table()).isEqualTo(table());
        assertThat(ClientSessionTableTest.encode(read.sessions()))
                .isEqualTo(ClientSessionTableTest.encode(sessions.pin()));
        assertThat(read.hash()).isEqualTo(hash);
        assertThat(in.read()).isEqualTo(42);
        assertThat(in.read()).isEqualTo(-1);
    }

    @Test
    void aHeadOfTheFirstVersionHadTablesAlone() throws Exception {
        byte[] table = table().encode();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        DataOutputStream data = new DataOutputStream(out);
        data.writeLong(0x43_6f_72_61_53_6e_61_70L);
        data.writeInt(1);
        data.writeInt(table.length);
        data.write(table);
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        new SnapshotHeader(table(), ClientSessionTable.none(), null).write(written);
        // What says no more is written so to this day: an older version reads it.
        assertThat(written.toByteArray()).isEqualTo(out.toByteArray());
        data.write(42);
        ByteArrayInputStream in = new ByteArrayInputStream(out.toByteArray());
        SnapshotHeader read = SnapshotHeader.read(in);
        assertThat(read.table()).isEqualTo(table());
        assertThat(ClientSessionTableTest.encode(read.sessions()))
                .isEqualTo(ClientSessionTableTest.encode(ClientSessionTable.none()));
        assertThat(read.hash()).isNull();
        assertThat(in.read()).isEqualTo(42);
    }

    @Test
    void uncheckedOutcomesKeepTheOtherPropertiesOfAHead() throws Exception {
        for (int version = 6; version <= 9; version++) {
            boolean checkpoint = version % 2 == 1;
            boolean effects = version >= 8;
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            new SnapshotHeader(
                            table(),
                            ClientSessionTable.none(),
                            AppliedEntryHashChain.Point.BEGIN,
                            checkpoint,
                            effects,
                            Bytes.of((byte) 7))
                    .write(out);
            byte[] bytes = out.toByteArray();

            SnapshotHeader read = SnapshotHeader.read(new ByteArrayInputStream(bytes));

            assertThat(bytes[11]).isEqualTo((byte) version);
            assertThat(read.unchecked()).isEqualTo(Bytes.of((byte) 7));
            assertThat(read.checkpoint())
                    .isEqualTo(SnapshotHeader.isOfCheckpoint(bytes))
                    .isEqualTo(checkpoint);
            assertThat(read.effects())
                    .isEqualTo(SnapshotHeader.hasEffects(bytes))
                    .isEqualTo(effects);
        }
    }

    @Test
    void aHeadOfALaterVersionIsRefused() throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        new SnapshotHeader(table(), ClientSessionTable.none(), AppliedEntryHashChain.Point.BEGIN).write(out);
        byte[] bytes = out.toByteArray();
        bytes[11] = 10;
        assertThatThrownBy(() -> SnapshotHeader.read(new ByteArrayInputStream(bytes)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("update this node");
    }

    @Test
    void aForeignSnapshotIsRefused() {
        assertThatThrownBy(() -> SnapshotHeader.read(new ByteArrayInputStream(new byte[100])))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("did not write it");
    }

    @Test
    void envelopesAreReadAsWritten() throws Exception {
        for (byte[] command : new byte[][] {{}, {1}, {1, 2}}) {
            assertThat(EntryEnvelope.decode(EntryEnvelope.wrap(command)))
                    .isInstanceOfSatisfying(
                            EntryEnvelope.Command.class,
                            read -> assertThat(read.payload()).isEqualTo(command));
        }
        EntryEnvelope.InSession numbered = new EntryEnvelope.InSession(new SessionId(5, HIGH), 7, 3, new byte[] {1, 2});
        assertThat(EntryEnvelope.decode(numbered.encode()))
                .isInstanceOfSatisfying(EntryEnvelope.InSession.class, read -> {
                    assertThat(read.session()).isEqualTo(numbered.session());
                    assertThat(read.sequence()).isEqualTo(7);
                    assertThat(read.lowest()).isEqualTo(3);
                    assertThat(read.payload()).containsExactly(1, 2);
                });
        EntryEnvelope.OpenSession open = new EntryEnvelope.OpenSession(HIGH);
        assertThat(EntryEnvelope.decode(open.encode())).isEqualTo(open);
        EntryEnvelope.CloseSession closed = new EntryEnvelope.CloseSession(new SessionId(5, HIGH));
        assertThat(EntryEnvelope.decode(closed.encode())).isEqualTo(closed);
        EntryEnvelope.ReserveId reserve = new EntryEnvelope.ReserveId("localhost:1", HIGH);
        assertThat(EntryEnvelope.decode(reserve.encode())).isEqualTo(reserve);
        EntryEnvelope.RecordMember record = new EntryEnvelope.RecordMember(HIGH, "localhost:1", 3);
        assertThat(EntryEnvelope.decode(record.encode())).isEqualTo(record);
    }

    @Test
    void numbersThatNoSessionGivesAreRefused() {
        for (long[] numbers : new long[][] {{3, 4}, {3, 0}, {0, 0}, {-1, -2}}) {
            byte[] bytes =
                    new EntryEnvelope.InSession(new SessionId(5, 6), numbers[0], numbers[1], new byte[1]).encode();
            assertThatThrownBy(() -> EntryEnvelope.decode(bytes))
                    .isInstanceOf(MalformedException.class)
                    .hasMessageContaining("lowest: " + numbers[1] + " must be from 1 to sequence " + numbers[0]);
        }
    }

    @Test
    void anUnknownEnvelopeSaysWhatToDo() {
        assertThatThrownBy(() -> EntryEnvelope.decode(new byte[] {5, 1, 1}))
                .isInstanceOf(MalformedException.class)
                .hasMessageContaining("kind: 5 is not known here")
                .hasMessageContaining("update this node");
    }

    @Test
    void contextsNameOneMemberAChange() throws Exception {
        MemberTable.Details known = new MemberTable.Details("localhost:1", 5);
        List<ConfChangeSingle> one = List.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, 4));
        Bytes context = ConfChangeContextCodec.encode(known);
        assertThat(ConfChangeContextCodec.decode(new ConfChangeV2(ConfChangeTransition.AUTO, one, context)))
                .containsOnlyKeys(4L)
                .containsValue(known);
        assertThat(ConfChangeContextCodec.decode(ConfChangeV2.LEAVE_JOINT)).isEmpty();
        assertThatThrownBy(() ->
                        ConfChangeContextCodec.decode(new ConfChangeV2(ConfChangeTransition.AUTO, List.of(), context)))
                .isInstanceOf(MalformedException.class);
    }

    @Test
    void codecsRefuseWhatTheyCannotHold() {
        assertThat(Codec.utf8().decode(Codec.utf8().encode("grün"))).isEqualTo("grün");
        assertThatThrownBy(() -> Codec.utf8().encode("\ud800")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> Codec.utf8().decode(new byte[] {(byte) 0xff}))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(Codec.int64().decode(Codec.int64().encode(HIGH))).isEqualTo(HIGH);
        assertThatThrownBy(() -> Codec.int64().decode(new byte[7])).isInstanceOf(IllegalArgumentException.class);
        assertThat(Codec.nothing().encode(null)).isEmpty();
        assertThat(Codec.nothing().decode(new byte[0])).isNull();
        assertThatThrownBy(() -> Codec.nothing().decode(new byte[1])).isInstanceOf(IllegalArgumentException.class);
        byte[] mine = {1};
        assertThat(Codec.bytes().encode(mine)).isEqualTo(mine).isNotSameAs(mine);
    }
}
