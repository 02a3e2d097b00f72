package dev.coracle.entities.internal.format;

/** Values that the internal packages share with the API, so that they need not depend on its entry points. */
public final class EntityConstants {
    /** The name of the logger for all messages about entities. */
    public static final String LOGGER_NAME = "dev.coracle.entities.Entities";

    /** The stored name that stands for all command classes in a pause. */
    public static final String ALL_CLASSES = "*";

    private EntityConstants() {}
}
