package dev.coracle.transport.grpc.internal.snapshots;

import dev.coracle.transport.grpc.internal.support.Scheduler;
import dev.coracle.transport.grpc.internal.support.Throttle;
import java.util.concurrent.Executor;

/**
 * The threads and the bandwidth that the snapshot transfers of one direction share.
 *
 * @param disk the threads that may block on the disk
 */
public record TransferResources(Executor disk, Scheduler scheduler, Throttle throttle) {}
