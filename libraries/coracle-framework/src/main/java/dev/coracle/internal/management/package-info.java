/**
 * The fourth layer: operating a cluster, and using it from outside.
 *
 * <p>A class belongs here if it concerns a member's identity, the membership, backups or the status, or if only a
 * client or raftify's dialect needs it.
 */
@NullMarked
package dev.coracle.internal.management;

import org.jspecify.annotations.NullMarked;
