package dev.coracle.spring;

import dev.coracle.GroupType;
import java.util.Optional;

/**
 * Supplies the store's group type to the host. It refers to no class of {@code coracle-store}, which may not be on the
 * class path.
 */
interface StoreGroup {
    /**
     * Returns the store's group type, whose name is also the group's. Empty if the store has its own address, or
     * connects to remote members.
     *
     * @throws IllegalArgumentException if a property is invalid
     */
    Optional<GroupType<?, ?, ?>> type();
}
