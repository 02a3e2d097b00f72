package dev.coracle.spring;

import java.util.Map;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Fails the startup if the application sets a removed property, because it may rely on that property's effect. */
final class RemovedPropertyDetector {
    private static final Map<String, String> UPGRADE_STEPS = Map.of(
            "coracle.publishers.start",
            "Move waits for published events into an ApplicationRunner, give each SmartLifecycle that subscribes to"
                    + " them a low phase such as 0, and remove the property",
            "coracle.older-members",
            "Upgrade all members to level 10, and remove the property",
            "coracle.bootstrap",
            "Set coracle.founders to the advertised addresses of all members instead, or coracle.join in raftify's dialect",
            "coracle.store.bootstrap",
            "Set coracle.store.founders to the advertised addresses of all members instead");

    private RemovedPropertyDetector() {}

    static void check(Environment environment) {
        UPGRADE_STEPS.forEach((name, step) -> {
            Binder binder = Binder.get(environment);
            if (!binder.bind(name, String.class).orElse("").isBlank()
                    || binder.bind(name + "[0]", String.class).isBound()) {
                throw new IllegalArgumentException(name + ": is no longer a setting of Coracle. " + step);
            }
        });
    }
}
