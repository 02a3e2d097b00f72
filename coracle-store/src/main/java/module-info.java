/** Locks, elections, maps and counters on one replicated key-value store. */
module dev.coracle.store {
    requires transitive dev.coracle;
    requires org.pcollections;
    requires org.slf4j;
    requires static transitive org.jspecify;

    exports dev.coracle.store;
}
