/**
 * The application's operations as tasks for the leader: commands, queries, calls and client sessions. This package
 * defines what is sent and what the leader does with it, for members and clients alike.
 */
@NullMarked
package dev.coracle.internal.requests.command;

import org.jspecify.annotations.NullMarked;
