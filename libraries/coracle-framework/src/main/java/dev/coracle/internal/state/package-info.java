/**
 * The second layer: what a member stores, in memory and in its data directory, and how log entries change it.
 *
 * <p>A class belongs here if it applies entries, or reads or writes their results. It never contacts another member.
 */
@NullMarked
package dev.coracle.internal.state;

import org.jspecify.annotations.NullMarked;
