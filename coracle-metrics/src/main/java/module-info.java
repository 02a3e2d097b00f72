/** What a member is doing, for monitoring systems. */
module dev.coracle.metrics {
    requires transitive dev.coracle;
    requires transitive micrometer.core;
    requires transitive micrometer.observation;
    requires jdk.jfr;
    requires static dev.coracle.store;
    requires static transitive org.jspecify;

    exports dev.coracle.metrics;
}
