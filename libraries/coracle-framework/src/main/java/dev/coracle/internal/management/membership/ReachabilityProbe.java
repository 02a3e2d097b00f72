package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.management.status.WarningClassifier;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.requests.rpc.ReceiverIdCheck;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.RaftNode;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;

/** Sends and serves {@link CallKind#PROBE_MEMBERS}, with which a leader learns who can reach an unresponsive member. */
public record ReachabilityProbe(
        DeferredRaftNodeReference node,
        GroupAddressBook contacts,
        Caller caller,
        BooleanSupplier awaitsPromotion,
        MemberTiming timing) {

    /**
     * One member's response. Later versions may append fields.
     *
     * @param reached the suspects that responded to the member
     * @param caughtUp whether the member stores and applies the leader's entries
     */
    record Result(List<Long> reached, boolean caughtUp, boolean awaitsPromotion) {
        byte[] encode() {
            return new ByteWriter()
                    .ids(reached)
                    .bool(caughtUp)
                    .bool(awaitsPromotion)
                    .toByteArray();
        }

        static Result decode(byte[] bytes) throws MalformedException {
            ByteReader in = new ByteReader(bytes);
            return new Result(in.ids("reached"), in.bool("caughtUp"), in.bool("awaitsPromotion"));
        }
    }

    /** The responses of the members that were asked, and the reasons for missing responses, by member ID. */
    record Survey(Map<Long, Result> results, Map<Long, String> failures) {}

    static byte[] request(List<Long> suspects, long receiver) {
        return ReceiverIdCheck.append(new ByteWriter().ids(suspects), receiver);
    }

    public void handle(ByteReader request, CallHandler.Responder responder) throws MalformedException {
        List<Long> suspects = request.ids("suspects");
        if (ReceiverIdCheck.accepts(request, node.id(), responder)) {
            var unused = probe(suspects).thenAccept(result -> responder.answer(result.encode()));
        }
    }

    /** Probes the suspects from this member, and then from all members that it reaches. The future never fails. */
    CompletableFuture<Survey> survey(Collection<Long> members, List<Long> suspects) {
        Survey survey = new Survey(new ConcurrentSkipListMap<>(), new ConcurrentSkipListMap<>());
        return probe(suspects)
                .thenCompose(own -> {
                    survey.results.put(node.id(), own);
                    List<Long> unreached = VoterChange.without(suspects, own.reached);
                    return CompletableFuture.allOf(members.stream()
                            .filter(id -> id != node.id() && !unreached.contains(id))
                            .map(id -> ask(id, unreached, survey))
                            .toArray(CompletableFuture<?>[]::new));
                })
                .handle((done, recordedFailure) -> survey);
    }

    private CompletableFuture<?> ask(long id, List<Long> suspects, Survey survey) {
        return call(id, CallKind.PROBE_MEMBERS, request(suspects, id), timeout().multipliedBy(3), Result::decode)
                .whenComplete((result, error) -> {
                    if (error == null) {
                        survey.results.put(id, result);
                    } else {
                        survey.failures.put(id, "does not respond");
                    }
                });
    }

    private CompletableFuture<Result> probe(List<Long> suspects) {
        Set<Long> reached = new ConcurrentSkipListSet<>();
        CompletableFuture<?>[] calls = suspects.stream()
                .distinct()
                .map(id -> call(
                                id,
                                CallKind.IDENTIFY,
                                new byte[0],
                                timeout(),
                                bytes -> RemoteMemberIdentity.read(new ByteReader(bytes)))
                        // Record who responded, because another member may have taken over the address.
                        .thenAccept(found -> reached.add(found.id())))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(calls)
                .handle((done, unreachable) -> List.copyOf(reached))
                .thenCompose(ids ->
                        isCaughtUp().thenApply(caughtUp -> new Result(ids, caughtUp, awaitsPromotion.getAsBoolean())));
    }

    private CompletableFuture<Boolean> isCaughtUp() {
        RaftNode running = node.get();
        if (running == null) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> caughtUp = new CompletableFuture<>();
        running.status(
                timing.nanoTime() + timeout().toNanos(),
                ReplyCallbackFactory.of(
                        status -> caughtUp.complete(status.unreadyReason().isEmpty()
                                && !WarningClassifier.storesNothing(status.warnings())),
                        failure -> caughtUp.complete(false)));
        return caughtUp;
    }

    private <T> CompletableFuture<T> call(
            long id, CallKind kind, byte[] request, Duration timeout, RpcClientUtils.Decoder<T> decoder) {
        String address = Objects.requireNonNullElse(contacts.addressOf(id), "");
        return RpcClientUtils.send(caller, 0, address, kind, request, timeout)
                .thenApply(RpcClientUtils.decoding(address, decoder));
    }

    private Duration timeout() {
        return Duration.ofNanos(2 * timing.electionNanos());
    }
}
