package dev.coracle.metrics;

/** The severity of a condition or an event on the status page. */
enum Severity {
    INFO,
    OK,
    WARNING,
    CRITICAL
}
