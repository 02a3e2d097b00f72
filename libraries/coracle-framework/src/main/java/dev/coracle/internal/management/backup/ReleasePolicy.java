package dev.coracle.internal.management.backup;

/** Selects the restored groups that publish events and run tasks without waiting for an operator. */
public enum ReleasePolicy {
    NONE,
    /** All groups except inactive copies, which are activated only by their names. */
    ORIGINALS,
    ALL;

    /** Returns the policy of a restore. {@code areNamed} is true if the operator has chosen its groups by name. */
    public static ReleasePolicy of(boolean publishes, boolean areNamed) {
        return !publishes ? NONE : areNamed ? ALL : ORIGINALS;
    }

    public boolean releases(boolean isInactiveCopy) {
        return this == ALL || (this == ORIGINALS && !isInactiveCopy);
    }
}
