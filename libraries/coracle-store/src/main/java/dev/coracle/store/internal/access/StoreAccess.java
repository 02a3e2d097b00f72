package dev.coracle.store.internal.access;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.store.Store;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Lets the testkit run a store in a simulation, without a public method for it. Thread-safe. */
public final class StoreAccess {
    private static volatile @Nullable BiConsumer<Store.Builder, World> worldSetter;

    private StoreAccess() {}

    /** Called once, when {@link Store.Builder} is initialized. */
    public static void install(BiConsumer<Store.Builder, World> setter) {
        worldSetter = setter;
    }

    /** Sets the runtime environment of a store, and returns the builder. */
    public static Store.Builder inWorld(Store.Builder builder, World world) {
        Objects.requireNonNull(worldSetter).accept(builder, world);
        return builder;
    }
}
