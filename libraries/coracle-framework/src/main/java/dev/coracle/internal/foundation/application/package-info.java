/** Wrappers that protect a member from failures in application code, and from the reuse of a state machine instance. */
@NullMarked
package dev.coracle.internal.foundation.application;

import org.jspecify.annotations.NullMarked;
