/**
 * Simulates whole clusters in one thread. The framework, its nodes and their logs run as in production, but over
 * simulated time, disks and networks, and under faults that a seed chooses. The same seed gives the same run.
 */
@NullMarked
package dev.coracle.testkit;

import org.jspecify.annotations.NullMarked;
