package dev.coracle.race.entities;

/** The loads of {@code race spring}, in the order in which they are measured. */
enum WebLoad {
    BOOKINGS("bookings", "book", 63),
    ASYNC_BOOKINGS("bookings, controller returns a future", "book-async", 63),
    HOT_ACCOUNT("bookings to one account", "book", 63),
    LEASE_READS("lease reads", "read-lease", 63),
    READS("linearizable reads", "read", 63),
    STALE_READS("stale reads", "read-stale", 63),
    ONE_WRITER("one writer", "book", 1),
    ONE_READER("one linearizable reader", "read", 1);

    final String title;
    final String endpoint;
    final int connections;

    WebLoad(String title, String endpoint, int connections) {
        this.title = title;
        this.endpoint = endpoint;
        this.connections = connections;
    }

    int accounts() {
        return this == HOT_ACCOUNT ? 1 : 100_000;
    }

    /** Returns the load on PostgreSQL with which this load is compared. */
    WebLoad baseline() {
        return switch (this) {
            case ASYNC_BOOKINGS -> BOOKINGS;
            case LEASE_READS, STALE_READS -> READS;
            default -> this;
        };
    }
}
