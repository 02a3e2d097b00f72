package dev.coracle.spring;

import dev.coracle.RequestObserver;
import dev.coracle.metrics.RequestObservations;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/**
 * Auto-configuration that reports requests to the application's {@link ObservationRegistry}, unless it has its own
 * {@link RequestObserver}.
 */
@AutoConfiguration
@ConditionalOnClass(ObservationRegistry.class)
@ConditionalOnMissingBean(RequestObserver.class)
class RequestObservationAutoConfiguration {
    @Bean
    LateObserver coracleRequestObserver(ObjectProvider<ObservationRegistry> registries) {
        return new LateObserver(registries);
    }

    /**
     * A request observer that looks up the {@link ObservationRegistry} only after all beans exist. This breaks a
     * dependency cycle: the Raft member needs the observer, and the registry depends on the member through its meters.
     */
    static final class LateObserver implements RequestObserver, SmartInitializingSingleton {
        private final ObjectProvider<ObservationRegistry> registries;
        private volatile @Nullable RequestObserver target;

        LateObserver(ObjectProvider<ObservationRegistry> registries) {
            this.registries = registries;
        }

        @Override
        public void afterSingletonsInstantiated() {
            registries.ifUnique(registry -> target = new RequestObservations(registry));
        }

        @Override
        public RequestObserver.@Nullable Trace onStart(RequestObserver.Kind kind, String group) {
            RequestObserver observer = target;
            return observer == null ? null : observer.onStart(kind, group);
        }

        @Override
        public RequestObserver.@Nullable Trace onStart(RequestObserver.Kind kind, String group, String className) {
            RequestObserver observer = target;
            return observer == null ? null : observer.onStart(kind, group, className);
        }

        @Override
        public RequestObserver.@Nullable Trace onTaskAttempt(String group, String type, int attempt) {
            RequestObserver observer = target;
            return observer == null ? null : observer.onTaskAttempt(group, type, attempt);
        }
    }
}
