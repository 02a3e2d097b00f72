/** Snapshot transfers in both directions: chunked, throttled and resumable. */
@NullMarked
package dev.coracle.transport.tcp.internal.snapshots;

import org.jspecify.annotations.NullMarked;
