/**
 * Injects network, disk and process faults, and schedules their repairs. These faults do not depend on the program that
 * a host runs.
 *
 * <p>Of the testkit's internal packages, this one may depend only on {@code base} and {@code world}. From the public
 * API it may use only value types and interfaces. It is internal, and may change in any release.
 */
@NullMarked
package dev.coracle.testkit.internal.fault;

import org.jspecify.annotations.NullMarked;
