package dev.coracle.spring;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * The settings of all publisher beans.
 *
 * @param start Point in the application's startup from which publisher beans are called.
 */
@ConfigurationProperties(PublisherProperties.PREFIX)
record PublisherProperties(@DefaultValue("lifecycle") Start start) {
    static final String PREFIX = RaftProperties.PREFIX + ".publishers";
    static final String START = PREFIX + ".start";

    enum Start {
        /** When all beans exist, or when events have waited for 10 seconds. */
        BEANS_CREATED,
        /** In the lifecycle phase {@code Integer.MAX_VALUE - 1}. */
        LIFECYCLE,
        /** When all lifecycle beans have started. */
        CONTEXT_REFRESHED
    }

    static boolean isSetting(ConfigurationPropertyName property) {
        return property.equals(ConfigurationPropertyName.of(START));
    }
}
