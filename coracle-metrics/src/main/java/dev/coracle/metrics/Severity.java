package dev.coracle.metrics;

/** How good or bad something on the status page is. */
enum Severity {
    INFO,
    OK,
    WARNING,
    CRITICAL
}
