/**
 * The basic parts of the simulation: its event queue, simulated threads and shared constants. This package also has the
 * code that reduces a failing run to fewer faults and operations.
 *
 * <p>This package must not depend on any other internal package of the testkit. From Coracle's public API, this package
 * may use only value types and interfaces. The package is internal, and may change in any release.
 */
@NullMarked
package dev.coracle.testkit.internal.base;

import org.jspecify.annotations.NullMarked;
