/**
 * The applications that simulated members run: state machines on the heap or on disk, and the application versions for
 * rolling upgrades.
 *
 * <p>Of the testkit's internal packages, this one may depend only on {@code base}, {@code world}, {@code fault} and
 * {@code check}. From the public API it may use only value types and interfaces. It is internal, and may change in any
 * release.
 */
@NullMarked
package dev.coracle.testkit.internal.application;

import org.jspecify.annotations.NullMarked;
