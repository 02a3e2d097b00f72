package dev.coracle.transport.tcp.internal.snapshots;

import dev.coracle.transport.tcp.internal.support.BandwidthLimiter;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import java.util.concurrent.Executor;

/**
 * The threads and the bandwidth limit for snapshot transfers. All outgoing transfers share one instance, and all
 * incoming transfers share another.
 *
 * @param disk the executor for tasks that may block on disk I/O
 */
public record SnapshotTransferResources(Executor disk, SingleThreadScheduler scheduler, BandwidthLimiter throttle) {}
