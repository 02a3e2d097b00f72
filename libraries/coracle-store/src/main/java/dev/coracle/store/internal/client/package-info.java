/**
 * The client side of the store, used by members and remote clients alike: cluster access, sessions, retries and
 * watches.
 */
@NullMarked
package dev.coracle.store.internal.client;

import org.jspecify.annotations.NullMarked;
