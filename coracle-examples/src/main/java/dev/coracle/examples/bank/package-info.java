/**
 * A sharded bank. Transfers are messages between shards, timers release money that is on hold, and each balance change
 * is published as an event.
 */
@NullMarked
package dev.coracle.examples.bank;

import org.jspecify.annotations.NullMarked;
