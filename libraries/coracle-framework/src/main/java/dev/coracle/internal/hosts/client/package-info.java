/** The client of a cluster of hosts: locating groups, and operator requests such as backup and restore. */
@NullMarked
package dev.coracle.internal.hosts.client;

import org.jspecify.annotations.NullMarked;
