/**
 * The application with which the simulation tries events, timers, messages and keys, and the checks of their promises.
 *
 * <p>Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.effects;

import org.jspecify.annotations.NullMarked;
