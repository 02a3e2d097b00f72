/** The member side of the store: the state machine, queries and long polls, heap limits, and lease expiry. */
@NullMarked
package dev.coracle.store.internal.member;

import org.jspecify.annotations.NullMarked;
