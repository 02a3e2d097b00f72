/** Creates, deletes, repairs, recovers and restores groups. The host that receives a request carries it out. */
@NullMarked
package dev.coracle.internal.hosts.admin;

import org.jspecify.annotations.NullMarked;
