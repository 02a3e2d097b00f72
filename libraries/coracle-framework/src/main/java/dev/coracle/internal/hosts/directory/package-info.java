/** The files that only a host has in its data directory, and the reader of a stopped host's directory. */
@NullMarked
package dev.coracle.internal.hosts.directory;

import org.jspecify.annotations.NullMarked;
