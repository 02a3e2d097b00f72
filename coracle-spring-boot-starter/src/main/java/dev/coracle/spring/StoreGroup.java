package dev.coracle.spring;

import dev.coracle.GroupType;
import java.util.Optional;

/** Gives the host the store's group. It names no type of {@code coracle-store}, which an application may lack. */
interface StoreGroup {
    /**
     * The type, whose name is also the group's; empty if the store has an address of its own, or connects to other members.
     *
     * @throws IllegalArgumentException if a property breaks a rule
     */
    Optional<GroupType<?, ?, ?>> type();
}
