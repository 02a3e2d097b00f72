package dev.coracle.spring;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the environment variables and system properties that have Coracle's prefix, but that Spring binds to no setting.
 * Spring's own check of unbound properties cannot do this, because it reads {@code CORACLE_RAFT_ADDRESS} as
 * {@code coracle.raft.address}.
 */
final class UnknownVariableFinder {
    /**
     * An environment variable or a system property.
     *
     * @param key the name without the application's environment prefix
     * @param source the name of Spring's property source
     */
    record Variable(String name, String key, String source, boolean isEmpty) {
        @Override
        public String toString() {
            boolean isProperty = source.equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
            return name + (isProperty ? " (system property)" : " (environment variable)");
        }
    }

    private record Setting(ConfigurationPropertyName name, Class<?> type) {
        boolean isIn(ConfigurationPropertySource source, boolean isIndexed) {
            return source.getConfigurationProperty(name) != null
                    || ((type == Map.class || (type == List.class && isIndexed))
                            && source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT);
        }
    }

    private static final Pattern PREFIXED = Pattern.compile("(?i)" + RaftProperties.PREFIX + "[._-].+");

    /**
     * Matches the variables that only the command line reads, and those that Kubernetes sets for each service whose
     * name begins with {@code coracle}.
     */
    private static final Pattern FOREIGN =
            Pattern.compile("CORACLE_(LOG|AT|KEY_PASSWORD|(.*_)?(SERVICE_HOST|PORT)(_.*)?)");

    private static final List<Setting> SETTINGS = Stream.of(
                    settings(RaftProperties.PREFIX, RaftProperties.class),
                    settings(StoreProperties.PREFIX, RaftProperties.class),
                    settings(StoreProperties.PREFIX, StoreProperties.class),
                    settings(HostProperties.PREFIX, HostProperties.class),
                    settings(RocksDbProperties.PREFIX, RocksDbProperties.class))
            .flatMap(settings -> settings)
            .toList();

    private UnknownVariableFinder() {}

    static List<Variable> find(Environment environment) {
        return Stream.of(
                        StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME,
                        StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME)
                .map(((ConfigurableEnvironment) environment).getPropertySources()::get)
                .flatMap(source -> source instanceof MapPropertySource variables ? unknownIn(variables) : Stream.of())
                .toList();
    }

    private static Stream<Variable> unknownIn(MapPropertySource source) {
        Pattern prefix = environmentPrefix(source);
        return Stream.of(source.getPropertyNames())
                .filter(prefix.asPredicate())
                .sorted()
                .map(name -> new Variable(
                        name,
                        prefix.matcher(name).replaceFirst(""),
                        source.getName(),
                        Objects.toString(source.getProperty(name), "").isBlank()))
                .filter(variable -> PREFIXED.matcher(variable.key).matches()
                        && !FOREIGN.matcher(variable.key).matches()
                        && !isBound(variable.key, source));
    }

    /** Matches what {@code setEnvironmentPrefix} prepends. The interface with the getter depends on Spring's version. */
    private static Pattern environmentPrefix(MapPropertySource source) {
        Method getter = ReflectionUtils.findMethod(source.getClass(), "getPrefix");
        if (getter != null
                && getter.trySetAccessible()
                && ReflectionUtils.invokeMethod(getter, source) instanceof String prefix
                && !prefix.isBlank()) {
            return Pattern.compile("(?i)^" + prefix.replaceAll("[\\W_]", "[._-]?") + "[._-]");
        }
        return Pattern.compile("^");
    }

    /** Looks up all settings in a source with only this variable, so that Spring's rules for relaxed names apply. */
    private static boolean isBound(String name, MapPropertySource source) {
        Map<String, Object> alone = Map.of(name, "");
        ConfigurationPropertySource relaxed = Objects.requireNonNull(ConfigurationPropertySource.from(
                source instanceof SystemEnvironmentPropertySource
                        ? new SystemEnvironmentPropertySource(source.getName(), alone)
                        : new MapPropertySource(source.getName(), alone)));
        boolean isIndexed = name.matches(".*[._\\[][0-9]+[_\\]]?");
        return SETTINGS.stream().anyMatch(setting -> setting.isIn(relaxed, isIndexed));
    }

    private static Stream<Setting> settings(String prefix, Class<?> properties) {
        return Stream.of(properties.getRecordComponents()).flatMap(component -> settings(prefix, component));
    }

    private static Stream<Setting> settings(String prefix, RecordComponent component) {
        String name = prefix + "." + component.getName().replaceAll("([A-Z])", "-$1");
        return component.getType().isRecord()
                ? settings(name, component.getType())
                : Stream.of(
                        new Setting(ConfigurationPropertyName.of(name.toLowerCase(Locale.ROOT)), component.getType()));
    }
}
