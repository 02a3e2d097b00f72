/**
 * A simulated operator who performs the documented administrative operations while an application runs, on simulated or
 * real hosts.
 *
 * <p>Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.operations;

import org.jspecify.annotations.NullMarked;
