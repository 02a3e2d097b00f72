/** The state machine of a host's root group: which groups exist, and on which hosts their replicas are. */
@NullMarked
package dev.coracle.internal.hosts.catalogue;

import org.jspecify.annotations.NullMarked;
