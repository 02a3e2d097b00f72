/** Reads of a member's own state machine. */
@NullMarked
package dev.coracle.internal.read;

import org.jspecify.annotations.NullMarked;
