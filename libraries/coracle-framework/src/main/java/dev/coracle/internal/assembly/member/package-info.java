/**
 * Assembling, running and stopping one member of a group, and dispatching its calls and events.
 *
 * <p>{@code RaftMemberComponents} assembles the member, which reaches its process only through
 * {@code ProcessWideServices}.
 */
@NullMarked
package dev.coracle.internal.assembly.member;

import org.jspecify.annotations.NullMarked;
