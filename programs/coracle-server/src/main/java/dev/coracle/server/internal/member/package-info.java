/** The member options and process life cycle that the {@code memstore} and {@code store} commands share. */
@NullMarked
package dev.coracle.server.internal.member;

import org.jspecify.annotations.NullMarked;
