package dev.coracle;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.management.membership.JoinClusterResponse;
import dev.coracle.internal.management.membership.ReserveMemberIdTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.version.MemberVersionRpc;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.machine.AppliedEntryHashChain;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.ConfChangeContextCodec;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.Failure;
import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.testsupport.Mutations;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every format of the framework's own, with real bytes changed: a value or a refusal, for a little memory. */
class MutatedEncodingsTest {
    private static final long SEED = 20_261_127;
    private static final int ROUNDS = 20_000;
    private static final long MAX_BYTES = 256 << 10;

    private interface Decoder {
        Object decode(byte[] bytes) throws MalformedException, IOException, StorageException;
    }

    private static void mutate(Mutations mutations, byte[] sound, int rounds, Decoder decoder) {
        mutations.read(sound, rounds, MAX_BYTES, bytes -> {
            try {
                return decoder.decode(bytes) != null;
            } catch (MalformedException | IOException | StorageException e) {
                return false;
            }
        });
    }

    private static SortedMap<Long, String> peers() {
        SortedMap<Long, String> peers = MemberIds.byId();
        peers.put(1L, "127.0.0.1:60061");
        peers.put(2L, "[::1]:60062");
        return peers;
    }

    private static MemberTable table() {
        SortedMap<Long, MemberTable.Details> news = MemberIds.byId();
        news.put(1L, new MemberTable.Details("127.0.0.1:60061", 7));
        news.put(2L, new MemberTable.Details("[::1]:60062", 0));
        return MemberTable.EMPTY.withConfiguration(ConfState.ofVoters(1L, 2L), news);
    }

    @Test
    @Tag("slow")
    void entries() {
        Mutations mutations = new Mutations("entries", SEED);
        SessionId session = new SessionId(5, 77);
        List<byte[]> samples = List.of(
                EntryEnvelope.wrap(new byte[] {1, 2, 3}),
                new EntryEnvelope.ReserveId("localhost:1", 4).encode(),
                new EntryEnvelope.RecordMember(1, "localhost:1", 3).encode(),
                new EntryEnvelope.OpenSession(9).encode(),
                new EntryEnvelope.RequireVersion(new CompatibilityVersion(3, 2)).encode(),
                new EntryEnvelope.CloseSession(session).encode(),
                new EntryEnvelope.InSession(session, 8, 6, new byte[] {1, 2}).encode());
        for (byte[] sample : samples) {
            mutate(mutations, sample, ROUNDS, EntryEnvelope::decode);
        }
        List<ConfChangeSingle> one = List.of(new ConfChangeSingle(ConfChangeType.ADD_NODE, 4));
        Bytes context = ConfChangeContextCodec.encode(new MemberTable.Details("localhost:1", 5));
        mutate(
                mutations,
                context.array(),
                ROUNDS,
                bytes -> ConfChangeContextCodec.decode(
                        new ConfChangeV2(ConfChangeTransition.AUTO, one, Bytes.of(bytes))));
    }

    @Test
    void headsOfSnapshots() throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        new SnapshotHeader(table(), ClientSessionTable.none(), new AppliedEntryHashChain.Point(1, 2, 3)).write(out);
        mutate(
                new Mutations("heads of snapshots", SEED),
                out.toByteArray(),
                ROUNDS,
                bytes -> SnapshotHeader.read(new ByteArrayInputStream(bytes)));
    }

    @Test
    @Tag("slow")
    void callsBetweenMembers() {
        Mutations mutations = new Mutations("calls", SEED);
        mutate(
                mutations,
                MemberVersionRpc.RPC
                        .response()
                        .encode(new MemberVersionRpc.Answer(new CompatibilityVersion(3, 2), "is busy")),
                ROUNDS,
                MemberVersionRpc.RPC.response()::decode);
        ByteWriter ticket = new ByteWriter();
        ReserveMemberIdTask.RPC.response().write(new JoinClusterResponse(0x77, 3, 1, peers(), "store"), ticket);
        mutate(mutations, ticket.toByteArray(), ROUNDS, ReserveMemberIdTask.RPC.response()::decode);
        mutate(
                mutations,
                LeaderTaskCodec.failure(new Failure(Failure.Kind.NOT_LEADER, 2, "node 2 leads")),
                ROUNDS,
                bytes -> {
                    Failure failure = LeaderTaskCodec.readFailure(new ByteReader(bytes));
                    return failure == null ? "a result" : failure;
                });
        mutate(
                mutations,
                new ByteWriter().bool(true).int64(5_000).toByteArray(),
                ROUNDS,
                bytes -> LeaderTaskCodec.Head.read(new ByteReader(bytes)));
    }

    /** Its checksum keeps most out; the second half has a right one over damaged lines. */
    @Test
    @Tag("slow")
    void theClusterFile(@TempDir Path directory) throws Exception {
        SortedMap<Long, Long> confirmed = MemberIds.byId();
        confirmed.put(2L, 22L);
        ClusterIdentityFile sound = new ClusterIdentityFile(
                Dialect.NATIVE,
                0x77,
                "name",
                1,
                11,
                ClusterIdentityFile.State.MEMBER,
                "127.0.0.1:60061",
                List.of(new Member(1, "127.0.0.1:60061", Member.Role.VOTER)),
                peers(),
                confirmed,
                new ClusterIdentityFile.Past(new TreeSet<>(List.of(4L)), 5),
                new CompatibilityVersion(3, 2),
                "application:a.b=c",
                0);
        FileDisk disk = new FileDisk();
        sound.write(disk, directory);
        Path file = directory.resolve(ClusterIdentityFile.NAME);
        byte[] bytes = Files.readAllBytes(file);
        Mutations mutations = new Mutations("the cluster file", SEED);
        mutate(mutations, bytes, 1_000, damaged -> {
            Files.write(file, damaged);
            return ClusterIdentityFile.read(disk, directory);
        });
        String text = new String(bytes, StandardCharsets.UTF_8);
        byte[] body = Arrays.copyOf(bytes, text.lastIndexOf("crc32c="));
        mutate(mutations, body, 3_000, damaged -> {
            // As it will be read: what is no UTF-8 is replaced, before the checksum is compared.
            String lines = new String(damaged, StandardCharsets.UTF_8);
            CRC32C checksum = new CRC32C();
            checksum.update(lines.getBytes(StandardCharsets.UTF_8));
            Files.writeString(file, lines + "crc32c=" + Long.toHexString(checksum.getValue()) + "\n");
            return ClusterIdentityFile.read(disk, directory);
        });
    }
}
