package dev.coracle.spring;

import static dev.coracle.spring.ConfigurableRaftGroup.APPLICATION;
import static dev.coracle.spring.ConfigurableRaftGroup.STORE;

import java.util.List;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.env.Environment;

/**
 * Fails the startup if a TLS or backup property would be ignored. It runs before any member starts, and before a test
 * replaces the starter's beans with mocks.
 */
final class IgnoredPropertyGuard implements BeanFactoryPostProcessor, PriorityOrdered {
    private static final List<String> TLS = List.of("tlsFile", RaftProperties.Ssl.BUNDLE);
    private static final List<String> BACKUP = List.of("backupEvery", "backupDirectory", "backupKeep");
    private static final String ROLES = "certificateRoles";

    private final Environment environment;

    IgnoredPropertyGuard(Environment environment) {
        this.environment = environment;
    }

    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        AutoConfiguredComponents parts = AutoConfiguredComponents.of(beans);
        if (!AutoConfiguredComponents.isTurnedOff(APPLICATION.prefix(), environment)) {
            checkApplication(parts);
        }
        if (!AutoConfiguredComponents.isTurnedOff(STORE.prefix(), environment)) {
            checkStore(parts);
        }
    }

    private void checkApplication(AutoConfiguredComponents parts) {
        boolean runsStoreMember = parts.store() && isSet(STORE, "raftAddress");
        if (parts.member() || parts.host()) {
            if (runsStoreMember) {
                checkSeparateStore();
            }
            return;
        }
        for (String setting : BACKUP) {
            refuseUnlessStoreRepeats(setting, parts.store());
        }
        if (!parts.client()) {
            TLS.forEach(setting -> refuseUnlessStoreRepeats(setting, parts.store()));
        }
        if (runsStoreMember) {
            refuseUnlessStoreRepeats(ROLES, true);
        }
    }

    private void refuseUnlessStoreRepeats(String setting, boolean hasStore) {
        if (isSet(APPLICATION, setting) && !(hasStore && value(STORE, setting).equals(value(APPLICATION, setting)))) {
            throw refusal(
                    APPLICATION,
                    setting,
                    hasStore
                            ? "the store reads only its own properties. Rename it to " + STORE.nameOf(setting)
                            : "the starter runs no member. Remove it, or set coracle.enabled=false");
        }
    }

    /** A store beside the application's member is a second cluster, which inherits neither TLS nor backups. */
    private void checkSeparateStore() {
        if (TLS.stream().noneMatch(setting -> isSet(STORE, setting))
                && !StoreAutoConfiguration.isInsecure(environment)) {
            for (String setting : TLS) {
                refuseForStore(setting, "coracle.store.insecure=true for a store without TLS");
            }
        }
        if (value(STORE, "backupEvery").isBlank() && !isSet(STORE, "inMemory")) {
            refuseForStore("backupEvery", "set it to 0 for a store without backups");
        }
    }

    private void refuseForStore(String setting, String alternative) {
        if (isSet(APPLICATION, setting)) {
            throw new MemberNotStartedException(
                    "the store",
                    new IllegalArgumentException(
                            APPLICATION.nameOf(setting) + ": does not apply to the store. Also set "
                                    + STORE.nameOf(setting) + ", or " + alternative));
        }
    }

    private void checkStore(AutoConfiguredComponents parts) {
        if (!parts.store()) {
            for (List<String> settings : List.of(TLS, BACKUP)) {
                for (String setting : settings) {
                    if (isSet(STORE, setting)) {
                        throw refusal(
                                STORE,
                                setting,
                                "the starter opens no store. Rename it to " + APPLICATION.nameOf(setting)
                                        + ", or set coracle.store.enabled=false");
                    }
                }
            }
        } else if (StoreConfiguredCondition.isGiven(
                ConfigurationPropertyName.of(STORE.nameOf(RaftProperties.Client.ADDRESSES)), environment)) {
            for (String setting : BACKUP) {
                if (isSet(STORE, setting)) {
                    throw refusal(
                            STORE, setting, "this process only connects to the store. Set it on the members instead");
                }
            }
        }
    }

    private static MemberNotStartedException refusal(ConfigurableRaftGroup group, String setting, String reason) {
        return new MemberNotStartedException(
                "Coracle",
                new IllegalArgumentException(group.nameOf(setting) + ": would be ignored, because " + reason));
    }

    /** Returns whether a property is set to a value that turns something on. */
    private boolean isSet(ConfigurableRaftGroup group, String setting) {
        return !value(group, setting).matches("(?i)\\s*|false|off|no|0[a-z]*");
    }

    private String value(ConfigurableRaftGroup group, String setting) {
        return Binder.get(environment).bind(group.nameOf(setting), String.class).orElse("");
    }
}
