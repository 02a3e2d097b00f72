/**
 * The applications that simulated members run. This package has state machines that keep their state on the heap or on
 * disk. It also tracks the application versions that rolling upgrades use.
 *
 * <p>Of the testkit's internal packages, this one may depend only on {@code base}, {@code world}, {@code fault} and
 * {@code check}. From Coracle's public API, this package may use only value types and interfaces. The package is
 * internal, and may change in any release.
 */
@NullMarked
package dev.coracle.testkit.internal.application;

import org.jspecify.annotations.NullMarked;
