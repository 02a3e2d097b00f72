package dev.coracle.metrics;

/** The severity of a condition or an event on the status page. */
enum StatusSeverity {
    INFO,
    OK,
    WARNING,
    CRITICAL
}
