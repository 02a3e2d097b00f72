package dev.coracle.spring;

import dev.coracle.StopReason;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;

/**
 * Marks the application as broken when its member has failed. A member that was closed needs no restart. Nor does one that was
 * removed, unless it has founders, whose cluster its next start joins again.
 */
final class LivenessReporter
        implements SmartInitializingSingleton, ApplicationListener<AvailabilityChangeEvent<LivenessState>> {
    private final CompletableFuture<StopReason> stopped;
    private final boolean rejoins;
    private final ApplicationEventPublisher events;

    /** @param stopped null if there is no member, or if the application's test has replaced it by a mock */
    LivenessReporter(
            @Nullable CompletableFuture<StopReason> stopped, boolean rejoins, ApplicationEventPublisher events) {
        this.rejoins = rejoins;
        this.stopped = stopped == null ? new CompletableFuture<>() : stopped;
        this.events = events;
    }

    /** Listeners are called in the order of their creation, and the reporter must correct the availability's state. */
    static LivenessReporter after(
            ObjectProvider<ApplicationAvailability> availability,
            @Nullable CompletableFuture<StopReason> stopped,
            Group group,
            Environment environment,
            ApplicationEventPublisher events) {
        var unused = availability.getIfUnique();
        Binder binder = Binder.get(environment);
        boolean rejoins = binder.bind(group.nameOf("founders"), String[].class).isBound()
                && !binder.bind(group.nameOf("join"), String[].class).isBound();
        return new LivenessReporter(stopped, rejoins, events);
    }

    @Override
    public void afterSingletonsInstantiated() {
        var unused = stopped.thenAccept(this::report);
    }

    /** Spring Boot declares the application live after its start, even if the member failed while replaying its log. */
    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<LivenessState> event) {
        if (event.getState() == LivenessState.CORRECT && stopped.isDone()) {
            var unused = stopped.thenAccept(this::report);
        }
    }

    private void report(StopReason reason) {
        if (reason.kind() == StopReason.Kind.FAILED || (rejoins && reason.kind() == StopReason.Kind.REMOVED)) {
            AvailabilityChangeEvent.publish(events, reason, LivenessState.BROKEN);
        }
    }
}
