/** Creates, deletes, repairs, recovers and restores groups on request, on whichever host is asked. */
@NullMarked
package dev.coracle.internal.hosts.admin;

import org.jspecify.annotations.NullMarked;
