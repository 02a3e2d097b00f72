/**
 * Simulates whole clusters in one thread. Coracle's production code runs unchanged, but time, disks and networks are
 * simulated. A random seed determines which faults are injected, and the same seed always gives the same run.
 */
@NullMarked
package dev.coracle.testkit;

import org.jspecify.annotations.NullMarked;
