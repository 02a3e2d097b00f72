package dev.coracle.transport.grpc.internal.snapshots;

import dev.coracle.transport.grpc.internal.support.Scheduler;
import dev.coracle.transport.grpc.internal.support.Throttle;
import java.util.concurrent.Executor;

/**
 * The threads and the bandwidth limit for snapshot transfers. All outgoing transfers share one instance, and all
 * incoming transfers share another.
 *
 * @param disk the executor for tasks that may block on disk I/O
 */
public record TransferResources(Executor disk, Scheduler scheduler, Throttle throttle) {}
