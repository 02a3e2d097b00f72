/**
 * An operator who takes any application through the operations of the manual, on simulated or real hosts.
 *
 * <p>Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.operations;

import org.jspecify.annotations.NullMarked;
