/**
 * The client side of the store, used by members and remote clients alike: cluster access, sessions, retries and
 * watches.
 *
 * <p>This code runs on reserved threads, which do not run the application's callbacks. Each asynchronous step schedules
 * the next one through {@code StoreCallbackScheduler}, which ensures that no {@code Error} ends a chain of steps
 * unnoticed. A step that only passes a response on to the application's future needs no thread of its own; see
 * {@code Receiver.runsInline}.
 */
@NullMarked
package dev.coracle.store.internal.client;

import org.jspecify.annotations.NullMarked;
