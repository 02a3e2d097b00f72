package dev.coracle.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.etcd.internal.call.BytesMarshaller;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Calls etcd's API without a client library, so that nothing is checked or repeated on the way. */
final class RawClient implements AutoCloseable {
    static final String RANGE = "etcdserverpb.KV/Range";
    static final String PUT = "etcdserverpb.KV/Put";
    static final String DELETE = "etcdserverpb.KV/DeleteRange";
    static final String TXN = "etcdserverpb.KV/Txn";
    static final String COMPACT = "etcdserverpb.KV/Compact";
    static final String WATCH = "etcdserverpb.Watch/Watch";
    static final String GRANT = "etcdserverpb.Lease/LeaseGrant";
    static final String REVOKE = "etcdserverpb.Lease/LeaseRevoke";
    static final String OBSERVE = "v3electionpb.Election/Observe";
    static final String LOCK = "v3lockpb.Lock/Lock";
    static final String UNLOCK = "v3lockpb.Lock/Unlock";
    static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";
    static final String STATUS = "etcdserverpb.Maintenance/Status";

    static final String OK = "OK: null";
    static final String TOO_MANY = "RESOURCE_EXHAUSTED: etcdserver: too many requests";

    private final ManagedChannel channel;
    private final Metadata headers = new Metadata();
    private final Set<ClientCall<?, ?>> openCalls = ConcurrentHashMap.newKeySet();
    private CallOptions options = CallOptions.DEFAULT;

    RawClient(EtcdServer server) {
        this(server, InsecureChannelCredentials.create());
    }

    RawClient(EtcdServer server, ChannelCredentials credentials) {
        this(server.urls().get(0).getAuthority(), credentials);
    }

    RawClient(String address) {
        this(address, InsecureChannelCredentials.create());
    }

    private RawClient(String address, ChannelCredentials credentials) {
        channel = Grpc.newChannelBuilder(address, credentials)
                .directExecutor()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    RawClient requiringLeader() {
        headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        return this;
    }

    RawClient waitingForConnection() {
        options = options.withWaitForReady();
        return this;
    }

    Exchange open(String method) {
        return new Exchange(
                channel.newCall(BytesMarshaller.method(method, MethodDescriptor.MethodType.BIDI_STREAMING), options));
    }

    /** Sends the only request of a call. */
    Exchange begin(String method, Object... fields) {
        return open(method).send(fields).halfClose();
    }

    Fields call(String method, Object... fields) {
        Exchange exchange = begin(method, fields);
        Fields response = exchange.next();
        assertThat(exchange.end()).isEqualTo(OK);
        return response;
    }

    /** The code and the text with which a call ends. */
    String failure(String method, Object... fields) {
        return begin(method, fields).end();
    }

    @Override
    public void close() {
        // gRPC keeps the buffers of a call that the server has ended until its responses are taken, even after a
        // shutdown.
        openCalls.forEach(call -> call.request(1_000_000));
        channel.shutdownNow();
    }

    /** One call. It takes a response from the server only when it is asked for one. */
    final class Exchange extends ClientCall.Listener<byte[]> {
        /** Completes with the code and the text of the status, once all responses are taken. */
        final CompletableFuture<String> ended = new CompletableFuture<>();

        private final ClientCall<byte[], byte[]> call;
        private final BlockingQueue<Object> incoming = new LinkedBlockingQueue<>();
        private boolean requested;

        private Exchange(ClientCall<byte[], byte[]> call) {
            this.call = call;
            Metadata copy = new Metadata();
            copy.merge(headers);
            call.start(this, copy);
            openCalls.add(call);
            var unused = ended.thenRun(() -> openCalls.remove(call));
        }

        @Override
        public void onMessage(byte[] message) {
            incoming.add(Fields.parse(message));
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            ended.complete(status.getCode() + ": " + status.getDescription());
            incoming.add(ended.join());
        }

        Exchange send(Object... fields) {
            return sendBytes(Fields.of(fields).bytes());
        }

        Exchange sendBytes(byte[] bytes) {
            call.sendMessage(bytes);
            return this;
        }

        Exchange halfClose() {
            call.halfClose();
            return this;
        }

        void cancel() {
            call.cancel("the test has had enough", null);
        }

        Fields next() {
            Object taken = take();
            assertThat(taken).isInstanceOf(Fields.class);
            return (Fields) taken;
        }

        /** Skips the remaining responses, and returns the code and the text of the status. */
        String end() {
            Object taken = take();
            return taken instanceof String status ? status : end();
        }

        /** Takes the next response from the server when it comes, without waiting for it. */
        void request() {
            if (!requested) {
                requested = true;
                call.request(1);
            }
        }

        /** The next response, or the code and the text of the status. */
        Object take() {
            request();
            requested = false;
            try {
                return Objects.requireNonNull(incoming.poll(60, TimeUnit.SECONDS), "the server has not answered");
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }
}
