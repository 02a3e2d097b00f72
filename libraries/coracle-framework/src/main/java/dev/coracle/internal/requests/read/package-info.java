/** Reads of a member's own state machine. */
@NullMarked
package dev.coracle.internal.requests.read;

import org.jspecify.annotations.NullMarked;
