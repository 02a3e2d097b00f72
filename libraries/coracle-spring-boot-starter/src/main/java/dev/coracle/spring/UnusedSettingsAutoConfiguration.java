package dev.coracle.spring;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** Logs warnings for Coracle properties and beans that have no effect. An ignored TLS or backup property is an error. */
@AutoConfiguration
class UnusedSettingsAutoConfiguration {
    @Bean
    static IgnoredPropertyGuard coracleIgnoredProperties(Environment environment) {
        return new IgnoredPropertyGuard(environment);
    }

    @Bean
    SmartInitializingSingleton coracleUnusedSettings(ConfigurableListableBeanFactory beans, Environment environment) {
        return () -> {
            AutoConfiguredComponents parts = AutoConfiguredComponents.of(beans);
            if (!parts.member() && !parts.host()) {
                RaftPropertyValidator.warnOfUnknown(environment);
            }
            Logger log = LoggerFactory.getLogger(UnusedSettingsAutoConfiguration.class);
            new UnusedPropertyDetector(parts, beans, environment).warnings().forEach(log::warn);
            new UnusedBeanDetector(parts, beans, environment).warnings().forEach(log::warn);
        };
    }
}
