package dev.coracle.internal.management.raftify;

import dev.coracle.EntryInfo;
import dev.coracle.Member;
import dev.coracle.codec.Bincode;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.RaftRsConfChangeCodec;
import dev.coracle.codec.internal.SocketAddresses;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.LogFormat;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log format of the raftify library, in which entries and snapshots contain only the application's bytes. Metadata
 * that a native cluster replicates is therefore kept locally: member addresses are stored in the data directory, and
 * reserved member IDs exist only in the leader's memory.
 *
 * <p>An entry's context is a sequence number that its proposer chose. A raftify (Rust) node counts from 0, and assumes
 * that any entry with one of its pending numbers is its own. Coracle therefore starts at a random number above 2^32.
 * This avoids collisions, and lets a follower recognize the entries that it has proposed.
 */
public final class RaftifyLibraryLogFormat implements LogFormat {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private static final long MIN_SEQUENCE = 1L << 32;

    /**
     * The mask that is applied to the random first sequence number, so that the sequence has room to grow without
     * overflowing.
     */
    private static final long SEQUENCE_MASK = (1L << 61) - 1;

    private static final InetSocketAddress NO_ADDRESS = SocketAddresses.parse("0.0.0.0:0");

    private final AtomicLong sequence;
    private final ConcurrentHashMap<Long, Reply<@Nullable Object>> pending = new ConcurrentHashMap<>();
    private final Map<Long, String> addresses = new ConcurrentSkipListMap<>(Long::compareUnsigned);

    /** Durably stores the removed IDs, which a snapshot of this format omits. */
    interface HeadSubstitute {
        void store() throws IOException;
    }

    private volatile HeadSubstitute headSubstitute = () -> {};

    public RaftifyLibraryLogFormat(long random) {
        sequence = new AtomicLong(MIN_SEQUENCE + (random & SEQUENCE_MASK));
    }

    @Override
    public ConfChangeCodec changes() {
        return RaftRsConfChangeCodec.INSTANCE;
    }

    @Override
    public int overheadBytes() {
        return Long.BYTES;
    }

    @Override
    public byte[] wrap(byte[] command) {
        return command;
    }

    @Override
    public EntryEnvelope decode(byte[] data) {
        return new EntryEnvelope.Command(data);
    }

    @Override
    public byte[] nextContext() {
        return Bincode.encodeU64(sequence.getAndIncrement());
    }

    @Override
    public byte[] commandContext(long timeMillis) {
        return nextContext();
    }

    @Override
    public EntryInfo entryInfo(long index, byte @Nullable [] context) {
        return EntryInfo.of(index, null);
    }

    // ---- proposals that this node has forwarded to the leader

    /**
     * Registers a callback that receives the result of the entry with the given context once that entry is applied
     * locally.
     */
    void await(byte[] context, Reply<@Nullable Object> reply) {
        pending.put(sequenceOf(context), reply);
    }

    /** Unregisters the callback for a context. Returns false if the callback is no longer pending. */
    boolean forget(byte[] context) {
        return pending.remove(sequenceOf(context)) != null;
    }

    @Override
    // Suppresses a false warning: the null checker does not track nullable type arguments.
    @SuppressWarnings("NullAway")
    public void applied(byte @Nullable [] context, @Nullable Object result) {
        if (context != null && context.length >= Long.BYTES && !pending.isEmpty()) {
            Reply<@Nullable Object> reply = pending.remove(sequenceOf(context));
            if (result instanceof Failure refusal && reply != null) {
                reply.failed(refusal);
            } else if (reply != null) {
                reply.done(result);
            }
        }
    }

    private static long sequenceOf(byte[] context) {
        try {
            // Decode only the first eight bytes and ignore the rest, as raftify does.
            return Bincode.decodeU64(Arrays.copyOf(context, Long.BYTES));
        } catch (CodecException e) {
            throw new IllegalStateException("cannot decode an 8-byte sequence number", e);
        }
    }

    // ---- members

    /**
     * Records member addresses that were learned from a source other than the log. If a later log entry contains an
     * address for the same member, the log's address takes precedence.
     */
    void learn(Map<Long, String> found) {
        addresses.putAll(found);
    }

    /** Returns the address that {@code learn} has recorded for a member, or null if there is none. */
    public @Nullable String addressOf(long id) {
        return addresses.get(id);
    }

    /**
     * Returns the table of members for a Raft configuration. If {@code before} has no address for a member, the address
     * that {@code learn} has recorded is used.
     */
    MemberTable table(ConfState configuration, MemberTable before) {
        SortedMap<Long, MemberTable.Details> updates = MemberIds.byId();
        addresses.forEach((id, address) -> {
            MemberTable.Details known = before.member(id);
            if (known == null || known.address().isEmpty()) {
                updates.put(id, new MemberTable.Details(address, 0));
            }
        });
        return before.withConfiguration(configuration, updates);
    }

    @Override
    public Bytes changeContext(List<MemberTable.Details> known) {
        List<InetSocketAddress> perChange = new ArrayList<>();
        for (MemberTable.Details member : known) {
            // raftify crashes on a membership change that has no address, even if the change is a removal and needs
            // none. So send a placeholder if the address is unknown.
            perChange.add(member.address().isEmpty() ? NO_ADDRESS : SocketAddresses.parse(member.address()));
        }
        return Bytes.of(Bincode.encodeAddresses(perChange));
    }

    @Override
    public SortedMap<Long, MemberTable.Details> memberUpdates(ConfChangeV2 change) {
        SortedMap<Long, MemberTable.Details> updates = MemberIds.byId();
        List<InetSocketAddress> found = List.of();
        if (!change.context().isEmpty()) {
            try {
                found = Bincode.decodeAddresses(change.context().array());
            } catch (CodecException e) {
                // The entry is already in the log and cannot be rejected, so only warn. Other members can supply the
                // addresses later.
                LOG.warn("the addresses of a configuration change cannot be read: {}", e.getMessage());
            }
        }
        for (int i = 0; i < Math.min(found.size(), change.changes().size()); i++) {
            if (!found.get(i).equals(NO_ADDRESS)) {
                updates.put(
                        change.changes().get(i).nodeId(),
                        new MemberTable.Details(SocketAddresses.format(found.get(i)), 0));
            }
        }
        for (var single : change.changes()) {
            String learned = addresses.get(single.nodeId());
            if (learned != null) {
                updates.putIfAbsent(single.nodeId(), new MemberTable.Details(learned, 0));
            }
        }
        return updates;
    }

    @Override
    public ConfState initialConfiguration(List<Member> firstMembers) {
        List<Long> voters = new ArrayList<>();
        List<Long> learners = new ArrayList<>();
        for (Member first : firstMembers) {
            (first.role() == Member.Role.LEARNER ? learners : voters).add(first.id());
        }
        voters.sort(Long::compareUnsigned);
        learners.sort(Long::compareUnsigned);
        return new ConfState(voters, learners, List.of(), List.of(), false);
    }

    void setHeadSubstitute(HeadSubstitute substitute) {
        headSubstitute = substitute;
    }

    @Override
    public void writeHead(SnapshotHeader head, OutputStream out) throws IOException {
        headSubstitute.store();
    }

    @Override
    public SnapshotHeader readHead(InputStream in, ConfState configuration, MemberTable before) {
        return new SnapshotHeader(table(configuration, before), ClientSessionTable.none(), null);
    }
}
