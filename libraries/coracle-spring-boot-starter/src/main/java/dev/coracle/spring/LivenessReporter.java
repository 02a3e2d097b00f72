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
 * Sets the application's liveness state to broken when its Raft member fails, so that the orchestrator restarts the
 * application.
 *
 * <p>A member that was closed normally does not trigger a restart. A member that was removed from the cluster triggers
 * a restart only if it {@linkplain StopReason#needsRestart asks for one}, or the {@code founders} property (the initial
 * members' addresses) is set. The restarted member then rejoins the cluster.
 */
final class LivenessReporter
        implements SmartInitializingSingleton, ApplicationListener<AvailabilityChangeEvent<LivenessState>> {
    private final CompletableFuture<StopReason> stopped;
    private final boolean rejoins;
    private final ApplicationEventPublisher events;

    /**
     * Creates a reporter that watches one Raft member.
     *
     * @param stopped a future that completes when the member stops; null if there is no member, or a test has replaced
     *     it with a mock
     */
    LivenessReporter(
            @Nullable CompletableFuture<StopReason> stopped, boolean rejoins, ApplicationEventPublisher events) {
        this.rejoins = rejoins;
        this.stopped = stopped == null ? new CompletableFuture<>() : stopped;
        this.events = events;
    }

    /**
     * Creates a reporter, after making sure that Spring's {@code ApplicationAvailability} bean exists. Both listen for
     * liveness events, and Spring calls listeners in creation order. The reporter must run second, so that it can
     * override the state that the other bean has recorded.
     */
    static LivenessReporter after(
            ObjectProvider<ApplicationAvailability> availability,
            @Nullable CompletableFuture<StopReason> stopped,
            ConfigurableRaftGroup group,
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

    /**
     * Sets the liveness state back to broken if Spring Boot declares the application live after the Raft member has
     * failed. Spring Boot declares that at the end of startup, and the member may have failed earlier, for example
     * while replaying its log.
     */
    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<LivenessState> event) {
        if (event.getState() == LivenessState.CORRECT && stopped.isDone()) {
            var unused = stopped.thenAccept(this::report);
        }
    }

    private void report(StopReason reason) {
        if (reason.needsRestart() || (rejoins && reason.kind() == StopReason.Kind.REMOVED)) {
            AvailabilityChangeEvent.publish(events, reason, LivenessState.BROKEN);
        }
    }
}
