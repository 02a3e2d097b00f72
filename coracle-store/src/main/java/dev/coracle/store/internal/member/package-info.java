/** What only members have: the state machine, the questions that wait for it, and the expiry of leases. */
@NullMarked
package dev.coracle.store.internal.member;

import org.jspecify.annotations.NullMarked;
