/**
 * Checks that a member is the one that it claims to be, and decides whether a process with an empty data directory
 * bootstraps a cluster or joins one.
 */
@NullMarked
package dev.coracle.internal.management.identity;

import org.jspecify.annotations.NullMarked;
