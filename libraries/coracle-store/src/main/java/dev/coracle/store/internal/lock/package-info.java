/**
 * Locks, semaphores and elections, and the lease on which a process holds them.
 *
 * <p>Members know only keys, transactions and leases. These structures are client-side protocols on top of those, so a
 * new one needs no new command. A request for a lock or a permit passes through these steps, without occupying a
 * thread:
 *
 * <ol>
 *   <li>{@code LockAcquisition} adds a key to the structure's queue, attached to the lease that {@code LeaseKeeper}
 *       renews.
 *   <li>It sends a query to the leader, which delays its response while a competing key is older.
 *   <li>The structure's {@code LockGrantPolicy} turns the waiter into a holder.
 *   <li>{@code LockOwnershipVerifier} ends the hold if its key is deleted.
 * </ol>
 */
@NullMarked
package dev.coracle.store.internal.lock;

import org.jspecify.annotations.NullMarked;
