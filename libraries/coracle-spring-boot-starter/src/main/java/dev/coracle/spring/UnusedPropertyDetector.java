package dev.coracle.spring;

import dev.coracle.RaftHost;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.Environment;

/**
 * Finds the {@code coracle.*} properties that are set but have no effect. Properties of a component that is explicitly
 * disabled are not reported.
 */
record UnusedPropertyDetector(
        AutoConfiguredComponents parts, ConfigurableListableBeanFactory beans, Environment environment) {
    private static final Set<String> OF_CLIENT = Set.of(
            "client",
            "ssl",
            "tlsFile",
            "clusterName",
            "applicationName",
            "requestTimeout",
            "maxEntryBytes",
            "maxPendingBytes",
            "acceptCodecShape");

    /**
     * The names of the properties that affect only the application's state machine bean, and not the rest of the host;
     * see {@link HostPropertiesMapper#ofApplication}.
     */
    private static final Set<String> OF_MACHINE = Set.of(
            "applicationName",
            "snapshotEntries",
            "snapshotBytes",
            "snapshotInterval",
            "catchUpEntries",
            "maxEntryBytes",
            "effectsSince",
            "maxEffectBytes");

    /**
     * Returns warnings about the properties that have no effect. Properties that are ineffective for the same reason
     * are listed in one warning.
     */
    List<String> warnings() {
        Map<String, List<String>> byReason = new LinkedHashMap<>();
        if (!AutoConfiguredComponents.isTurnedOff(RaftProperties.PREFIX, environment)) {
            collect("", RaftProperties.class, this::ofApplication, byReason);
            if (!AutoConfiguredComponents.isTurnedOff(HostProperties.PREFIX, environment)) {
                collect("host.", HostProperties.class, this::ofHost, byReason);
            }
        }
        if (!AutoConfiguredComponents.isTurnedOff(StoreProperties.PREFIX, environment)) {
            collect("store.", RaftProperties.class, this::ofStore, byReason);
            collect("store.", StoreProperties.class, setting -> parts.store() ? "" : ofStore(setting), byReason);
        }
        return byReason.entrySet().stream()
                .map(entry -> String.join(", ", entry.getValue())
                        + (entry.getValue().size() == 1 ? " has" : " have") + " no effect" + entry.getKey())
                .toList();
    }

    /**
     * Finds the properties under a prefix that are set but have no effect, and adds their names to {@code byReason}.
     *
     * @param reasons returns the text that explains why a setting has no effect, or the empty string if the setting has
     *     an effect
     */
    private void collect(
            String prefix, Class<?> settings, UnaryOperator<String> reasons, Map<String, List<String>> byReason) {
        for (RecordComponent setting : settings.getRecordComponents()) {
            String property = ConfigurableRaftGroup.APPLICATION.nameOf(prefix + setting.getName());
            String reason = StoreConfiguredCondition.isGiven(ConfigurationPropertyName.of(property), environment)
                    ? reasons.apply(setting.getName())
                    : "";
            if (!reason.isEmpty()) {
                byReason.computeIfAbsent(reason, absent -> new ArrayList<>()).add(property);
            }
        }
    }

    private String ofApplication(String setting) {
        // A store inherits this setting, and as an environment variable it also reaches the application's own members.
        if (setting.equals("insecure")) {
            return "";
        }
        if (parts.host()) {
            return ofTypes(setting);
        }
        if (parts.member() || setting.equals("enabled") || (parts.client() && OF_CLIENT.contains(setting))) {
            return "";
        }
        return ": the starter runs no member. That needs one StateMachine bean and no Raft bean, or coracle.host.enabled"
                + (parts.store() ? ". The store's properties are below " + StoreProperties.PREFIX : "");
    }

    private String ofTypes(String setting) {
        List<String> entities = EntityGroupTypes.of(beans.getBeanProvider(EntityGroupTypes.class))
                .names();
        if (setting.equals("keepKeys") && !entities.isEmpty()) {
            return " on the entities " + entities + "; use EntityType.keepKeys";
        }
        if (!OF_MACHINE.contains(setting)) {
            return "";
        }
        Set<String> types = new TreeSet<>(beans.getBean(RaftHost.class).types());
        types.remove("store");
        if (parts.machine()) {
            types.remove(StateMachineGroup.NAME);
        }
        if (types.isEmpty()) {
            return parts.machine() ? "" : ": the host runs no state machine bean";
        }
        return " on the types " + types + ", only on a state machine bean; use the methods of GroupType";
    }

    private String ofHost(String setting) {
        if (!parts.host()) {
            // Do not warn about coracle.host.enabled. Even if the application defines its own RaftHost bean, that
            // property still enables the host's health indicator and metrics.
            return setting.equals("enabled")
                    ? ""
                    : ": the starter runs no host. That needs coracle.host.enabled, and no RaftHost bean";
        }
        if (setting.equals("taskHandoverTimeout") && beans.getBeanNamesForType(EntityGroupTypes.class).length == 0) {
            return ": the host runs no EntityType bean";
        }
        return setting.equals("repair") && !parts.machine()
                ? ": the host runs no state machine bean; use `cluster repair`"
                : "";
    }

    private String ofStore(String setting) {
        if (!parts.store()) {
            return ": the starter opens no store. That needs the dependency coracle-store, and no Store bean";
        }
        if (setting.equals("applicationName") || setting.equals("acceptCodecShape")) {
            return " on a store";
        }
        boolean connects = beans.getBean(StoreProperties.Shared.class).store().hasClient();
        return connects && !OF_CLIENT.contains(setting) && !setting.equals("enabled")
                ? ": this process only connects to the store's members"
                : "";
    }
}
