package dev.coracle.spring;

import dev.coracle.GroupType;
import java.util.Optional;

/**
 * Supplies the store's group type to the host. This interface mentions no class of {@code coracle-store}, so that it
 * can be loaded even if that optional module is missing.
 */
interface StoreGroupTypeSupplier {
    /**
     * Returns the group type with which the host runs the store. The store's group has the same name as this type. The
     * result is empty if the store does not run on the host. That is the case if the store listens on its own address,
     * or is a client of remote members.
     *
     * @throws IllegalArgumentException if a property is invalid
     */
    Optional<GroupType<?, ?, ?>> type();
}
