/** Metrics, health endpoints and a status page for Coracle's members and hosts. */
module dev.coracle.metrics {
    requires transitive dev.coracle;
    requires transitive micrometer.core;
    requires transitive micrometer.observation;
    requires jdk.jfr;
    requires static dev.coracle.store;
    requires static transitive org.jspecify;

    exports dev.coracle.metrics;
}
