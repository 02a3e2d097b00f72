package dev.coracle.lab.torture;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.coracle.lab.torture.ClusterTortureRun.Check;
import dev.coracle.store.Op;
import dev.coracle.store.Store;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Clients of the etcd API that request large ranges and all events from each member, and never read the responses.
 * Together they request more data than fits in a member's heap. They reconnect periodically, because members restart
 * and cancel such calls.
 */
final class StalledClientWorkload implements AutoCloseable {
    private static final MethodDescriptor<ByteString, ByteString> RANGE = method("etcdserverpb.KV/Range");
    private static final MethodDescriptor<ByteString, ByteString> WATCH = method("etcdserverpb.Watch/Watch");

    private static final int LARGE_VALUES = 4;
    private static final int VALUE_BYTES = 256 << 10;
    private static final int RANGES = 200;
    private static final int WATCHES = 100;
    private static final int WINDOW_BYTES = 16 << 10;
    private static final int CONNECTION_SECONDS = 15;
    private static final int PATIENCE_SECONDS = 60;

    private final List<String> addresses;
    private final List<RepeatingTaskThread> threads = new ArrayList<>();

    /**
     * Creates the clients without starting them.
     *
     * @param addresses the addresses at which the members serve the etcd API
     */
    StalledClientWorkload(List<String> addresses) {
        this.addresses = addresses;
    }

    void start(Store store) {
        for (int i = 0; i < LARGE_VALUES; i++) {
            Op.Put put = Op.put("large/" + i, "x".repeat(VALUE_BYTES));
            MapAndCounterWorkload.patiently(() -> store.keys().put(put).join());
        }
        addresses.forEach(address -> threads.add(RepeatingTaskThread.start("stalled reader", () -> stall(address))));
    }

    private static void stall(String address) throws InterruptedException {
        // This listener's calls never ask for a response message, so gRPC stops reading once its flow-control window is
        // full.
        ClientCall.Listener<ByteString> deaf = new ClientCall.Listener<>() {};
        ManagedChannel channel = connect(address);
        try {
            for (int i = 0; i < RANGES; i++) {
                send(channel, RANGE, largeRange(), deaf);
            }
            for (int i = 0; i < WATCHES; i++) {
                // Open a watch on all keys. The message is etcd's WatchRequest with its create_request field set.
                send(channel, WATCH, message(range("\0", "\0")), deaf);
            }
            channel.awaitTermination(CONNECTION_SECONDS, TimeUnit.SECONDS);
        } finally {
            channel.shutdownNow();
        }
    }

    private static ClientCall<ByteString, ByteString> send(
            ManagedChannel channel,
            MethodDescriptor<ByteString, ByteString> method,
            ByteString request,
            ClientCall.Listener<ByteString> listener) {
        ClientCall<ByteString, ByteString> call = channel.newCall(
                method, CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(PATIENCE_SECONDS, TimeUnit.SECONDS));
        call.start(listener, new Metadata());
        call.sendMessage(request);
        call.halfClose();
        return call;
    }

    /**
     * Checks that the stalled clients do not block others: each member must still serve a large key range to a client
     * that reads its responses. Call this method when all members are available.
     */
    Check othersAreServed() {
        List<String> violations = new ArrayList<>();
        for (String address : addresses) {
            ManagedChannel channel = connect(address);
            try {
                read(channel).ifPresent(fault -> violations.add(address + ": " + fault));
            } finally {
                channel.shutdownNow();
            }
        }
        return Check.of("readers that stall keep nobody out", addresses.size(), "members", violations);
    }

    /** Reads the large range, and returns a description of any problem with the response. */
    private static Optional<String> read(ManagedChannel channel) {
        CompletableFuture<Optional<String>> fault = new CompletableFuture<>();
        ClientCall.Listener<ByteString> listener = new ClientCall.Listener<>() {
            @Override
            public void onMessage(ByteString response) {
                boolean whole = response.size() >= LARGE_VALUES * VALUE_BYTES;
                fault.complete(whole ? Optional.empty() : Optional.of("only " + response.size() + " bytes came"));
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                fault.complete(Optional.of(status.getCode() + ", " + status.getDescription()));
            }
        };
        send(channel, RANGE, largeRange(), listener).request(1);
        return fault.join();
    }

    private static ManagedChannel connect(String address) {
        return NettyChannelBuilder.forTarget(address, InsecureChannelCredentials.create())
                .proxyDetector(target -> null)
                .flowControlWindow(WINDOW_BYTES)
                .build();
    }

    private static ByteString largeRange() {
        return range("large/", "large0");
    }

    /**
     * Encodes a key range as an etcd {@code RangeRequest} or {@code WatchCreateRequest}. One encoding serves for both,
     * because the first two fields of each are the key and the range end.
     */
    private static ByteString range(String key, String end) {
        return message(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(end));
    }

    /** Encodes a protobuf message with the given length-delimited fields, numbered from 1. */
    private static ByteString message(ByteString... fields) {
        UnknownFieldSet.Builder message = UnknownFieldSet.newBuilder();
        for (int i = 0; i < fields.length; i++) {
            message.mergeLengthDelimitedField(i + 1, fields[i]);
        }
        return message.build().toByteString();
    }

    private static MethodDescriptor<ByteString, ByteString> method(String name) {
        MethodDescriptor.Marshaller<ByteString> bytes = new MethodDescriptor.Marshaller<>() {
            @Override
            public InputStream stream(ByteString message) {
                return message.newInput();
            }

            @Override
            public ByteString parse(InputStream in) {
                try {
                    return ByteString.readFrom(in);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
        return MethodDescriptor.newBuilder(bytes, bytes)
                .setFullMethodName(name)
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .build();
    }

    @Override
    public void close() {
        threads.forEach(RepeatingTaskThread::stop);
    }
}
