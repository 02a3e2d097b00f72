/**
 * Runs a host's replicas: starts and stops them as the catalogue changes, and gives them the host's shared resources.
 */
@NullMarked
package dev.coracle.internal.hosts.replicas;

import org.jspecify.annotations.NullMarked;
