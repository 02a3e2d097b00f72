package dev.coracle.spring;

import dev.coracle.entities.EntityType;

/** The state in the first release of {@link DrillApplication}. Each later release replaces this class. */
record DrillAccount(int branch, long cents, long payments) {
    static EntityType<DrillAccount> declareChanges(EntityType<DrillAccount> type) {
        return type;
    }
}
