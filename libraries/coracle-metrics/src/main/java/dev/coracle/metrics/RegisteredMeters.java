package dev.coracle.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Remembers the meters that a binder has registered, so that they can be removed again. Thread-safe. */
final class RegisteredMeters {
    private final List<Runnable> removals = new CopyOnWriteArrayList<>();

    void add(MeterRegistry registry, Meter meter) {
        add(() -> registry.remove(meter));
    }

    void add(Runnable removal) {
        removals.add(removal);
    }

    void removeAll() {
        removals.forEach(Runnable::run);
        removals.clear();
    }
}
