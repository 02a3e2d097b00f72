package dev.coracle.spring;

import dev.coracle.Raft;
import dev.coracle.StopReason;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;

/** Marks the application as broken when its member has failed. A member that was removed or closed needs no restart. */
final class LivenessReporter
        implements SmartInitializingSingleton, ApplicationListener<AvailabilityChangeEvent<LivenessState>> {
    private final Raft<?, ?, ?> raft;
    private final ApplicationEventPublisher events;

    LivenessReporter(Raft<?, ?, ?> raft, ApplicationEventPublisher events) {
        this.raft = raft;
        this.events = events;
    }

    @Override
    public void afterSingletonsInstantiated() {
        var unused = raft.stopped().thenAccept(this::report);
    }

    /** Spring Boot declares the application live after its start, even if the member failed while replaying its log. */
    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<LivenessState> event) {
        if (event.getState() == LivenessState.CORRECT && raft.stopped().isDone()) {
            report(raft.stopped().join());
        }
    }

    private void report(StopReason reason) {
        if (reason.kind() == StopReason.Kind.FAILED) {
            AvailabilityChangeEvent.publish(events, reason, LivenessState.BROKEN);
        }
    }
}
