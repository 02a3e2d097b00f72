package dev.coracle.spring;

import java.lang.reflect.RecordComponent;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/**
 * A condition that matches if any of the store's settings is set under {@code coracle.store}. Unknown properties under
 * that prefix are ignored, because they may belong to the application.
 */
final class StoreConfiguredCondition implements Condition {
    static final String STORE_CLASS = "dev.coracle.store.Store";

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
        Environment environment = context.getEnvironment();
        // If coracle-store is not on the class path, consider only the address properties. A match then fails the
        // startup, which is justified only if the application clearly wants a store.
        Stream<String> settings = ClassUtils.isPresent(STORE_CLASS, context.getClassLoader())
                ? settings()
                : Stream.of("raftAddress", RaftProperties.Client.ADDRESSES);
        return settings.anyMatch(setting -> isGiven(nameOf(setting), environment))
                && Binder.get(environment)
                        .bind(ConfigurableRaftGroup.STORE.nameOf("enabled"), Boolean.class)
                        .orElse(true);
    }

    /** Returns whether a property is one of the store's settings, or is nested in one. */
    static boolean isSetting(ConfigurationPropertyName property) {
        return settings()
                .map(StoreConfiguredCondition::nameOf)
                .anyMatch(setting -> setting.equals(property) || setting.isAncestorOf(property));
    }

    /** Returns the names of the store's settings that are set in the environment. */
    static Stream<String> given(Environment environment) {
        return settings().filter(setting -> isGiven(nameOf(setting), environment));
    }

    private static Stream<String> settings() {
        return Stream.of(RaftProperties.class, StoreProperties.class)
                .flatMap(type -> Stream.of(type.getRecordComponents()))
                .map(RecordComponent::getName);
    }

    private static ConfigurationPropertyName nameOf(String setting) {
        return ConfigurationPropertyName.of(ConfigurableRaftGroup.STORE.nameOf(setting));
    }

    static boolean isGiven(ConfigurationPropertyName name, Environment environment) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source.getConfigurationProperty(name) != null
                    || source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT) {
                return true;
            }
        }
        return false;
    }
}
