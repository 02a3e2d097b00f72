package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.management.status.WarningClassifier;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.rpc.AddressedRequest;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.requests.rpc.RpcResponder;
import dev.coracle.node.RaftNode;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Sends and serves the RPC with which a leader learns who can reach an unresponsive member. */
public record ReachabilityProbe(
        DeferredRaftNodeReference node,
        GroupAddressBook contacts,
        Caller caller,
        BooleanSupplier awaitsPromotion,
        MemberTiming timing) {
    public static final Rpc<Request, Result> RPC =
            Rpc.of(61, Role.MEMBER, Purpose.OPERATION, fieldsOf(Request.class), fieldsOf(Result.class));

    public record Request(List<Long> suspects, @Nullable Long receiver) implements AddressedRequest {}

    /**
     * One member's response. Later versions may append fields.
     *
     * @param reached the suspects that responded to the member
     * @param caughtUp whether the member stores and applies the leader's entries
     */
    public record Result(List<Long> reached, boolean caughtUp, boolean awaitsPromotion) {}

    /** The responses of the members that were asked, and the reasons for missing responses, by member ID. */
    record Survey(Map<Long, Result> results, Map<Long, String> failures) {}

    public void handle(Request request, RpcResponder<Result> responder) {
        var unused = probe(request.suspects).thenAccept(responder::answer);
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
        return RPC.call(
                        caller,
                        0,
                        contacts.addressOrEmpty(id),
                        new Request(suspects, id),
                        timeout().multipliedBy(3))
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
                .map(id -> MemberRpcs.IDENTIFY
                        .call(caller, 0, contacts.addressOrEmpty(id), VoidResult.DONE, timeout())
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

    private Duration timeout() {
        return Duration.ofNanos(2 * timing.electionNanos());
    }
}
