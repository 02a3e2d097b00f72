/**
 * A simulated operator who performs the documented administrative operations while an application runs, on simulated or
 * real hosts.
 */
@NullMarked
package dev.coracle.scenarios.operations;

import org.jspecify.annotations.NullMarked;
