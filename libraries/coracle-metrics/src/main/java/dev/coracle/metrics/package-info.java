/**
 * Monitoring for members and hosts: Micrometer {@linkplain dev.coracle.metrics.RaftMetrics metrics},
 * {@linkplain dev.coracle.metrics.MonitoringEndpoints endpoints} for Prometheus and Kubernetes, a status page, and
 * events for the JDK's Flight Recorder.
 */
@NullMarked
package dev.coracle.metrics;

import org.jspecify.annotations.NullMarked;
