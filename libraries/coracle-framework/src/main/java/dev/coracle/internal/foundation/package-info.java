/**
 * The first layer: encodings, settings, futures, threads and the wrappers around application code.
 *
 * <p>A class belongs here if it depends neither on the replicated state nor on any request.
 */
@NullMarked
package dev.coracle.internal.foundation;

import org.jspecify.annotations.NullMarked;
