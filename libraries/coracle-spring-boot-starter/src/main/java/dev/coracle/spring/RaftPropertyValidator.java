package dev.coracle.spring;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.PropertyMatches;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.env.Environment;

/**
 * Fails the startup on misspelled or malformed properties that Spring would silently ignore or misread. Such a mistake
 * could make a member start without its data, outside its cluster, or without TLS.
 */
final class RaftPropertyValidator {
    /**
     * A setting for which falling back to the default would silently change the member's data, membership or security.
     *
     * @param synonyms a regular expression for the names that other programs use for this setting
     */
    private record Critical(String setting, boolean isSet, String synonyms) {
        boolean isMistakenFor(String name) {
            return !isSet && resembles(name);
        }

        String advice(ConfigurableRaftGroup group) {
            return "; correct or remove it, see " + group.nameOf(setting)
                    + (setting.equals("ssl") ? " or " + group.nameOf("tlsFile") : "");
        }

        private boolean resembles(String name) {
            int typos = Math.min(2, (name.length() + 1) / 5);
            String[] similar =
                    PropertyMatches.forField(name, RaftProperties.class, typos).getPossibleMatches();
            return name.matches(synonyms)
                    || List.of(similar).contains(setting)
                    || Arrays.equals(
                            name.chars().sorted().toArray(),
                            setting.chars().sorted().toArray());
        }
    }

    /**
     * Matches signs of a mangled path: shell syntax, an unresolved placeholder, invisible characters, or UTF-8 that was
     * read as Latin-1.
     */
    private static final Pattern MANGLED =
            Pattern.compile("^[~\"']|\\$[{(\\w]|\\h$|[\\p{Cc}\\ufffd]|[\\xc2-\\xf4][\\x80-\\xbf]");

    private RaftPropertyValidator() {}

    /**
     * Validates the properties of the application's member or of the store, and throws an
     * {@link IllegalArgumentException} that names an invalid property.
     *
     * @param isCustomized whether the application customizes the member's builder. If so, unknown properties cause only
     *     warnings, because the application may read them itself
     */
    static void run(
            ConfigurableRaftGroup group, RaftProperties properties, Environment environment, boolean isCustomized) {
        checkNames(group, environment, isCustomized ? List.of() : critical(properties));
        checkDirectory(group, properties);
        checkUnits(group, environment);
    }

    /** Logs a warning for each unknown property, without failing. Used for an application that has no member. */
    static void warnOfUnknown(Environment environment) {
        checkNames(ConfigurableRaftGroup.APPLICATION, environment, List.of());
    }

    private static void checkNames(ConfigurableRaftGroup group, Environment environment, List<Critical> settings) {
        RemovedPropertyDetector.check(environment);
        UnknownVariableFinder.find(environment).forEach(variable -> checkUnknown(group, variable, settings));
        try {
            Binder.get(environment)
                    .bind(
                            group.prefix(),
                            Bindable.of(RaftProperties.class),
                            new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter()));
        } catch (BindException e) {
            // Report unknown properties, and ignore all other binding failures. Spring has already bound these
            // properties successfully. Another failure here therefore only means that the application uses custom
            // converters, which this Binder does not have.
            if (e.getCause() instanceof UnboundConfigurationPropertiesException unbound) {

                unbound.getUnboundProperties().stream()
                        .filter(property -> !isBoundElsewhere(group, property.getName()))
                        .forEach(property -> checkUnknown(group, property, settings));
            }
        }
    }

    private static void checkDirectory(ConfigurableRaftGroup group, RaftProperties properties) {
        Path directory = properties.dataDirectory();
        if (directory != null
                && !properties.inMemory()
                && !Files.isDirectory(directory)
                && MANGLED.matcher(directory.toString()).find()) {
            throw new IllegalArgumentException(group.nameOf("dataDirectory") + ": \"" + directory
                    + "\" has a ~, a variable, quotes, or invisible or wrongly decoded characters; correct the path, or create"
                    + " the directory if that is its name");
        }
    }

    /** Refuses a number without a unit for a long duration, because Spring would read it as milliseconds. */
    private static void checkUnits(ConfigurableRaftGroup group, Environment environment) {
        for (String setting :
                List.of("backupEvery", "removeLostAfter", "rollbackWindow", "keepKeys", "snapshotInterval")) {
            String name = group.nameOf(setting);
            String value = Binder.get(environment).bind(name, String.class).orElse("");
            if (value.matches("\\+?0*[1-9][0-9]*")) {
                throw new IllegalArgumentException(name + ": " + value + " must have a unit, as in 90s, 30m or 24h");
            }
        }
    }

    private static boolean isBoundElsewhere(ConfigurableRaftGroup group, ConfigurationPropertyName name) {
        return switch (group) {
            case APPLICATION ->
                StoreConfiguredCondition.isSetting(name)
                        || HostProperties.isSetting(name)
                        || RocksDbProperties.isSetting(name);
            case STORE ->
                Arrays.stream(StoreProperties.class.getRecordComponents())
                        .anyMatch(own -> name.equals(ConfigurationPropertyName.of(group.nameOf(own.getName()))));
        };
    }

    private static List<Critical> critical(RaftProperties given) {
        boolean hasPeers = given.founders() != null || given.members() != null || given.join() != null;
        return List.of(
                new Critical("join", hasPeers, "join.*|peeraddr"),
                new Critical("members", hasPeers, ""),
                new Critical("founders", hasPeers, "founder.*|companions"),
                new Critical("replaces", given.replaces() != null, ""),
                new Critical("learner", given.learner(), ""),
                new Critical("clusterName", given.clusterName() != null, ""),
                new Critical("dialect", given.dialect() != null, ""),
                new Critical("requireData", given.requireData(), ""),
                new Critical("tlsFile", given.hasTls(), "(ssl|tls)(file|path|pem).*"),
                new Critical("ssl", given.hasTls(), "(ssl|tls).*"),
                new Critical("certificateRoles", given.certificateRoles(), "certroles"));
    }

    /**
     * Handles a property under Coracle's prefix that is not one of Coracle's settings. Throws if the name looks like a
     * misspelling of a critical setting that is unset. Otherwise only logs a warning, because applications may keep
     * their own properties under the prefix.
     */
    private static void checkUnknown(
            ConfigurableRaftGroup group, ConfigurationProperty property, List<Critical> settings) {
        int depth = ConfigurationPropertyName.of(group.prefix()).getNumberOfElements();
        String name = property.getName().getElement(depth, ConfigurationPropertyName.Form.UNIFORM);
        // Spring converts an empty value to null, and then reports even a known property as unbound.
        boolean isEmptySetting = property.getValue().toString().isBlank()
                && property.getName().getNumberOfElements() == depth + 1
                && Arrays.stream(RaftProperties.class.getRecordComponents())
                        .anyMatch(known -> known.getName().equalsIgnoreCase(name));
        String text = property.getName() + " (" + property.getOrigin() + "): "
                + (isEmptySetting ? "is empty" : "is not a setting of Coracle");
        for (Critical critical : settings) {
            if (critical.isMistakenFor(name)) {
                throw new IllegalArgumentException(
                        text + (isEmptySetting ? "; give it a value, or remove it" : critical.advice(group)));
            }
        }
        // Warn only once per property. Properties under "coracle.store" are validated twice, as part of "coracle" and
        // on their own. The first pass reports unknown names directly under "coracle.store", so the second reports only
        // those nested inside a known setting.
        if (group == ConfigurableRaftGroup.APPLICATION || StoreConfiguredCondition.isSetting(property.getName())) {
            LogFactory.getLog(RaftPropertyValidator.class).warn(text);
        }
    }

    /** Throws if an unknown variable looks like a misspelling of a critical setting that is unset, and warns otherwise. */
    private static void checkUnknown(
            ConfigurableRaftGroup group, UnknownVariableFinder.Variable variable, List<Critical> settings) {
        String text = variable + ": is not a setting of Coracle";
        // Keep only the letters, which drops the separators and the index of a list or a map.
        String letters = variable.key().toLowerCase(Locale.ROOT).replaceAll("[^a-z]", "");
        String prefix = group.prefix().replace(".", "");
        if (letters.startsWith(prefix) && !letters.equals(prefix) && !variable.isEmpty()) {
            for (Critical critical : settings) {
                if (critical.isMistakenFor(letters.substring(prefix.length()))) {
                    throw new IllegalArgumentException(text + critical.advice(group));
                }
            }
        }
        // The application's pass also warns of the store's variables.
        if (group == ConfigurableRaftGroup.APPLICATION) {
            LogFactory.getLog(RaftPropertyValidator.class).warn(text);
        }
    }
}
