/** Benchmarks that report their results relative to the raw disk's performance in the same run. */
@NullMarked
package dev.coracle.benchmarks;

import org.jspecify.annotations.NullMarked;
