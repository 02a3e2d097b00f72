package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.RawNode;
import io.grpc.ChannelCredentials;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Takes care of a running cluster from a process that is no member, whatever application it runs. */
public final class ClusterClient implements AutoCloseable {
    private static final Duration LONGEST_SNAPSHOT = Duration.ofHours(1);
    private static final Duration LONGEST_PIECE = Duration.ofMinutes(1);

    private static final long MOST_PENDING_BYTES = 1 << 20;

    /** Collects the settings of a client. Only the addresses have no default. */
    public static final class Builder {
        private final List<String> addresses = new ArrayList<>();
        private @Nullable ChannelCredentials credentials;
        private @Nullable Executor callbackExecutor;
        private Duration requestTimeout = Duration.ofSeconds(10);

        private Builder() {}

        /**
         * Where members listen, each {@code host:port}. One that answers is enough, and names the others.
         *
         * @throws IllegalArgumentException if an address is invalid
         */
        public Builder addresses(String... values) {
            return addresses(List.of(values));
        }

        /** The same from a list. */
        public Builder addresses(List<String> values) {
            values.forEach(value -> HostAndPort.require("address", value, 1));
            addresses.addAll(values);
            return this;
        }

        /** Encrypts the connections, as the members' {@link RaftBuilder#tls} requires. */
        public Builder tls(ChannelCredentials value) {
            credentials = Objects.requireNonNull(value, "tls");
            return this;
        }

        /** How long a request may take, apart from taking and sending a snapshot. Greater than 0, default 10 s. */
        public Builder requestTimeout(Duration value) {
            if (value.compareTo(Duration.ZERO) <= 0) {
                throw new IllegalArgumentException("requestTimeout: " + value + " must be greater than 0");
            }
            requestTimeout = value;
            return this;
        }

        /** Where the callbacks of futures run, as {@link RaftBuilder#callbackExecutor}. By default on Coracle's own threads. */
        public Builder callbackExecutor(Executor value) {
            callbackExecutor = Objects.requireNonNull(value, "callbackExecutor");
            return this;
        }

        /**
         * Opens the client. No member is asked before the first request.
         *
         * @throws IllegalArgumentException if there is no address
         */
        public ClusterClient open() {
            return open(World.real());
        }

        /** Opens the client in another world, a simulated one for example. */
        public ClusterClient open(World world) {
            if (addresses.isEmpty()) {
                throw new IllegalArgumentException("addresses: there must be at least one");
            }
            return new ClusterClient(this, world);
        }
    }

    private final List<String> addresses;
    private final Caller client;
    private final ClientRoute route;

    /** There are no commands of an application, only tasks for the leader. */
    private final Requests<@Nullable Void, @Nullable Void> requests;

    private final World.Threads threads;

    private ClusterClient(Builder builder, World world) {
        addresses = List.copyOf(builder.addresses);
        threads = world.threads();
        client = world.networks().caller(builder.credentials);
        route = new ClientRoute(
                this.addresses, world.clock(), client, world.threads().worker("coracle-operator"));
        Requests.Terms<@Nullable Void, @Nullable Void> terms = new Requests.Terms<>(
                Codec.nothing(),
                Codec.nothing(),
                command -> {},
                world.random()::nextLong,
                0,
                MOST_PENDING_BYTES,
                builder.requestTimeout,
                setting -> setting);
        requests = new Requests<>(terms, new ClientSide(route, new Answers(world.threads(), builder.callbackExecutor)));
    }

    /** Begins to configure a client. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * A client of a cluster without TLS.
     *
     * @param addresses some of its members, each {@code host:port}; they are asked in this order until one answers
     * @throws IllegalArgumentException if one is no address, or none is given
     */
    public static ClusterClient open(List<String> addresses) {
        return builder().addresses(addresses).open();
    }

    /** The same with TLS. */
    public static ClusterClient open(List<String> addresses, ChannelCredentials credentials) {
        return builder().addresses(addresses).tls(credentials).open();
    }

    /**
     * Writes a backup of the cluster, as {@link Raft#backup} does, from whichever member answers first.
     *
     * @param out stays open
     * @throws IOException what the stream throws, or what the last member that was asked said
     */
    public void backup(OutputStream out) throws IOException {
        IOException last = new IOException("nobody was asked");
        for (String address : addresses) {
            byte[] answer;
            try {
                answer = call(address, BackupSender.BEGIN, LONGEST_SNAPSHOT);
            } catch (IOException e) {
                last = e;
                continue;
            }
            try {
                ByteReader in = new ByteReader(answer);
                long session = in.int64("session");
                BackupHead head = BackupHead.decode(in.rest());
                Backup.write(head, new Pieces(address, session, head.dataBytes()), sink -> {}, out);
                return;
            } catch (MalformedException | StorageException e) {
                throw new IOException(address + ": the answer cannot be read: " + e.getMessage(), e);
            }
        }
        throw last;
    }

    /** The members, as the first one lists them that answers. Fails with an {@link IOException} if none does. */
    public CompletableFuture<List<Member>> members() {
        return list(0, new IOException("nobody was asked"));
    }

    private CompletableFuture<List<Member>> list(int position, IOException last) {
        if (position == addresses.size()) {
            return CompletableFuture.failedFuture(last);
        }
        String address = addresses.get(position);
        return client.call(address, CallKind.MEMBERS, new byte[0], MemberReport.PATIENCE)
                .thenApply(answer -> {
                    try {
                        return MemberList.decode(answer).members();
                    } catch (MalformedException e) {
                        throw new IllegalStateException(address + ": the answer cannot be read: " + e.getMessage(), e);
                    }
                })
                .exceptionallyCompose(trouble -> list(
                        position + 1,
                        new IOException(Wire.failure(trouble, RawNode.NONE).text(), trouble)));
    }

    /**
     * What each member says of itself, ascending by id; one that does not answer has a report that says so. Fails with an
     * {@link IOException} if no member answers.
     */
    public CompletableFuture<List<MemberReport>> status() {
        return members().thenCompose(members -> {
            List<CompletableFuture<MemberReport>> reports = members.stream()
                    .map(member -> MemberReport.ask(client, member))
                    .toList();
            return CompletableFuture.allOf(reports.toArray(CompletableFuture[]::new))
                    .thenApply(done ->
                            reports.stream().map(CompletableFuture::join).toList());
        });
    }

    /** Promotes, demotes and removes members, as {@link Raft#change} does. */
    public CompletableFuture<@Nullable Void> change(MemberChanges changes) {
        return requests.leadSilently(changes.task());
    }

    /** Removes a member, as {@link Raft#remove} does; if that one leads, it hands leadership over before. */
    public CompletableFuture<@Nullable Void> remove(long id) {
        return requests.leadSilently(new MemberTasks.Remove(id));
    }

    /** Hands leadership to a voter, as {@link Raft#transferLeadership} does. */
    public CompletableFuture<@Nullable Void> transferLeadership(long id) {
        return requests.leadSilently(new Tasks.Transfer(id));
    }

    /** Lets a member take a snapshot of its state; gives the index that it covers. */
    public CompletableFuture<Long> snapshot(Member member) {
        byte[] request = new ByteWriter().int64(LONGEST_SNAPSHOT.toNanos()).toByteArray();
        return client.call(member.address(), CallKind.SNAPSHOT, request, LONGEST_SNAPSHOT)
                .thenApply(answer -> {
                    try {
                        return new ByteReader(answer).int64("index");
                    } catch (MalformedException e) {
                        throw new CompletionException(e);
                    }
                });
    }

    private byte[] call(String address, long session, Duration timeout) throws IOException {
        byte[] request =
                new ByteWriter().int64(session).int64(timeout.toNanos()).toByteArray();
        CompletableFuture<byte[]> answer = client.call(address, CallKind.BACKUP, request, timeout);
        try {
            threads.await(answer);
            return answer.get();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            throw new IOException(cause == null ? e.toString() : cause.getMessage(), cause);
        } catch (InterruptedException e) {
            answer.cancel(false);
            Thread.currentThread().interrupt();
            throw new IOException("the thread was interrupted", e);
        }
    }

    @Override
    public void close() {
        route.close();
    }

    /** A snapshot's data, of which a member hands out a piece a request. */
    private final class Pieces extends InputStream {
        private final String address;
        private final long session;
        private long left;
        private byte[] piece = {};
        private int position;

        Pieces(String address, long session, long length) {
            this.address = address;
            this.session = session;
            this.left = length;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (position == piece.length && left > 0) {
                piece = call(address, session, LONGEST_PIECE);
                position = 0;
                left -= piece.length;
                if (piece.length == 0 || left < 0) {
                    throw new EOFException(address + ": the snapshot has another length than it was said to have");
                }
            }
            if (position == piece.length) {
                return -1;
            }
            int count = Math.min(length, piece.length - position);
            System.arraycopy(piece, position, target, offset, count);
            position += count;
            return count;
        }
    }
}
