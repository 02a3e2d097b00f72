/** Verification that all members have the same state at one log index. */
@NullMarked
package dev.coracle.internal.management.verify;

import org.jspecify.annotations.NullMarked;
