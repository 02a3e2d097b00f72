package dev.coracle.internal.hosts.root;

import dev.coracle.Caller;
import dev.coracle.World;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.hosts.planner.HostProfile;
import dev.coracle.internal.hosts.planner.Survey;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Asks all hosts for their profiles. A round does not wait for a host that has just been silent. Confined to the root group's worker. */
final class HostSurvey {
    private final long ownId;
    private final Supplier<HostProfile> own;
    private final Supplier<Membership> membership;
    private final GroupContacts contacts;
    private final Caller caller;
    private final World.Worker worker;
    private final Timing timing;
    private final Duration timeout;

    /** When the last call has failed, for each host that has not answered since. */
    private final Map<Long, Long> silentNanos = new HashMap<>();

    /** The hosts with a call for which no round waits. */
    private final Set<Long> probed = new HashSet<>();

    private final Map<Long, String> zones = new HashMap<>();

    HostSurvey(
            long ownId,
            Supplier<HostProfile> own,
            Supplier<Membership> membership,
            GroupContacts contacts,
            Caller caller,
            World.Worker worker,
            Timing timing) {
        this.ownId = ownId;
        this.own = own;
        this.membership = membership;
        this.contacts = contacts;
        this.caller = caller;
        this.worker = worker;
        this.timing = timing;
        timeout = Duration.ofNanos(Math.min(2 * timing.electionNanos(), timing.requestNanos() / 2));
    }

    /** Calls {@code next} on the worker. */
    void ask(Consumer<Survey> next) {
        List<Long> members = List.copyOf(membership.get().table().members().keySet());
        silentNanos.keySet().retainAll(members);
        zones.keySet().retainAll(members);
        Map<Long, HostProfile> profiles = new TreeMap<>();
        List<CompletableFuture<?>> awaited = new ArrayList<>();
        for (long id : members) {
            Long failedNanos = silentNanos.get(id);
            if (failedNanos == null || timing.nanoTime() - failedNanos > 2 * timeout.toNanos()) {
                awaited.add(ask(id, profiles));
            } else if (probed.add(id)) {
                var unused = ask(id, profiles).thenRun(() -> probed.remove(id));
            }
        }
        var unused = CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> worker.execute(() -> {
                    profiles.put(ownId, own.get());
                    profiles.forEach((id, profile) -> zones.put(id, profile.zone()));
                    next.accept(new Survey(members, Map.copyOf(profiles), Map.copyOf(zones)));
                }));
    }

    private CompletableFuture<Done> ask(long id, Map<Long, HostProfile> profiles) {
        if (id == ownId) {
            return CompletableFuture.completedFuture(Done.DONE);
        }
        String address = Objects.requireNonNullElse(contacts.addressOf(id), "");
        return Calls.send(caller, 0, address, CallKind.HOST_PROFILE, new byte[0], timeout)
                .thenApply(Calls.decoding(address, HostProfile::decode))
                .handleAsync(
                        (profile, error) -> {
                            if (error == null && profile.id() == id) {
                                silentNanos.remove(id);
                                profiles.put(id, profile);
                            } else {
                                silentNanos.put(id, timing.nanoTime());
                            }
                            return Done.DONE;
                        },
                        worker::execute);
    }
}
