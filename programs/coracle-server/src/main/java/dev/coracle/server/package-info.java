/**
 * The commands that run a member as a process: {@link dev.coracle.server.StoreCommand} and {@link
 * dev.coracle.server.MemstoreCommand}. Also the handling of signals and of paths, which other commands share with them.
 */
@NullMarked
package dev.coracle.server;

import org.jspecify.annotations.NullMarked;
