package dev.coracle.internal.raftify;

import dev.coracle.EntryInfo;
import dev.coracle.Member;
import dev.coracle.codec.Bincode;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.RaftRsConfChangeCodec;
import dev.coracle.codec.SocketAddresses;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.LogFormat;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Sessions;
import dev.coracle.internal.state.SnapshotHead;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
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
 * raftify's: entries and snapshots are the application's bytes alone. What the framework keeps in a native cluster's log
 * and snapshots is this node's own here: where members listen comes from tickets, from the contexts of configuration
 * changes and from what others are asked, and is kept in the directory; ids that were promised are in the leader's memory.
 *
 * <p>The context of an entry is its proposer's sequence number. raftify counts from 0 and takes any entry with a number
 * that it waits for as its own, so ours begin at a random one above 2^32: no number of ours is ever another node's, and
 * an entry that comes back by way of another leader is known by it.
 */
public final class RaftifyFormat implements LogFormat {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private static final long MIN_SEQUENCE = 1L << 32;

    /** Leaves as many numbers above as anybody can use. */
    private static final long SEQUENCE_MASK = (1L << 61) - 1;

    private static final InetSocketAddress NOWHERE = SocketAddresses.parse("0.0.0.0:0");

    private final AtomicLong sequence;
    private final ConcurrentHashMap<Long, Reply<@Nullable Object>> awaited = new ConcurrentHashMap<>();
    private final Map<Long, String> addresses = new ConcurrentSkipListMap<>(Long::compareUnsigned);

    public RaftifyFormat(long random) {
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
    public Envelope decode(byte[] data) {
        return new Envelope.Command(data);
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

    // ---- entries that another leader appends for this node

    /** Has a reply told what comes of the entry with a context, once it is applied here. */
    void await(byte[] context, Reply<@Nullable Object> reply) {
        awaited.put(sequenceOf(context), reply);
    }

    /** Awaits an entry no more; false if it was applied. */
    boolean forget(byte[] context) {
        return awaited.remove(sequenceOf(context)) != null;
    }

    @Override
    @SuppressWarnings("NullAway") // It does not follow nullable type arguments.
    public void applied(byte @Nullable [] context, @Nullable Object result) {
        if (context != null && context.length >= Long.BYTES && !awaited.isEmpty()) {
            Reply<@Nullable Object> reply = awaited.remove(sequenceOf(context));
            if (result instanceof Failure refusal && reply != null) {
                reply.failed(refusal);
            } else if (reply != null) {
                reply.done(result);
            }
        }
    }

    private static long sequenceOf(byte[] context) {
        try {
            // raftify ignores what is longer, too.
            return Bincode.decodeU64(Arrays.copyOf(context, Long.BYTES));
        } catch (CodecException e) {
            throw new IllegalStateException("eight bytes are a number", e);
        }
    }

    // ---- members

    /** Notes where members listen. What the log says later counts more. */
    void learn(Map<Long, String> found) {
        addresses.putAll(found);
    }

    /** Where a member listens, as far as somebody said; null if nobody did. */
    public @Nullable String addressOf(long id) {
        return addresses.get(id);
    }

    /** What is known of the members that a configuration names. */
    MemberTable table(ConfState configuration, MemberTable before) {
        SortedMap<Long, MemberTable.Known> news = Ids.byId();
        addresses.forEach((id, address) -> {
            MemberTable.Known known = before.member(id);
            if (known == null || known.address().isEmpty()) {
                news.put(id, new MemberTable.Known(address, 0));
            }
        });
        return before.withConfiguration(configuration, news);
    }

    @Override
    public Bytes changeContext(List<MemberTable.Known> known) {
        List<InetSocketAddress> each = new ArrayList<>();
        for (MemberTable.Known member : known) {
            // One for each change, or raftify's nodes end: removals, too, where nobody looks at it.
            each.add(member.address().isEmpty() ? NOWHERE : SocketAddresses.parse(member.address()));
        }
        return Bytes.of(Bincode.encodeAddresses(each));
    }

    @Override
    public SortedMap<Long, MemberTable.Known> news(ConfChangeV2 change) {
        SortedMap<Long, MemberTable.Known> news = Ids.byId();
        List<InetSocketAddress> found = List.of();
        if (!change.context().isEmpty()) {
            try {
                found = Bincode.decodeAddresses(change.context().array());
            } catch (CodecException e) {
                // It is in the log, and says nothing that members could not be asked for.
                LOG.warn("the addresses of a configuration change cannot be read: {}", e.getMessage());
            }
        }
        for (int i = 0; i < Math.min(found.size(), change.changes().size()); i++) {
            if (!found.get(i).equals(NOWHERE)) {
                news.put(
                        change.changes().get(i).nodeId(),
                        new MemberTable.Known(SocketAddresses.format(found.get(i)), 0));
            }
        }
        for (var each : change.changes()) {
            String told = addresses.get(each.nodeId());
            if (told != null) {
                news.putIfAbsent(each.nodeId(), new MemberTable.Known(told, 0));
            }
        }
        return news;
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

    @Override
    public void writeHead(SnapshotHead head, OutputStream out) {}

    @Override
    public SnapshotHead readHead(InputStream in, ConfState configuration, MemberTable before) {
        return new SnapshotHead(table(configuration, before), Sessions.none(), null);
    }
}
