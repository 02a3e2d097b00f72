/** What both commands share: a member's options, and the life cycle of its process. */
@NullMarked
package dev.coracle.server.internal.member;

import org.jspecify.annotations.NullMarked;
