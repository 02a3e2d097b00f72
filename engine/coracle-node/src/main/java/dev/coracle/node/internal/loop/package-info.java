/**
 * The node's event loop, and the classes that pass messages and requests into it.
 *
 * <p>{@code RaftEventLoop} is the agent that drives the core. Each of its turns has these steps:
 *
 * <ol>
 *   <li>It collects the completed work of the storage writer, the applier and the snapshot writer.
 *   <li>It ticks the core, and {@code IncomingMessageHandler} passes received messages to the core.
 *   <li>{@code RequestQueueConsumer} accepts new requests, and {@code RequestDispatcher} starts those that need a
 *       leader.
 *   <li>It distributes the core's {@code Ready}: writes go to {@code OutstandingWrites}, committed entries to
 *       {@code CommitHandler}, and messages to {@code RaftMessageSender}.
 *   <li>{@code SnapshotCoordinator} starts a snapshot if one is due, and {@code LogCompactor} releases old entries. On
 *       a member without a snapshot, {@code FirstSnapshotBarrier} holds back commands until one is durable.
 *   <li>It wakes the applier, flushes the transport, expires requests, and publishes the {@code NodeView}.
 * </ol>
 */
@NullMarked
package dev.coracle.node.internal.loop;

import org.jspecify.annotations.NullMarked;
