/**
 * Runs in each hosted group, and keeps the group's members and leader in line with its record in the cluster's
 * catalogue of groups.
 */
@NullMarked
package dev.coracle.internal.hosts.members;

import org.jspecify.annotations.NullMarked;
