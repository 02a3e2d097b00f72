package dev.coracle.race.spring;

/** An account's balance and its number of bookings. */
record Balance(long cents, long bookings) {
    static final Balance EMPTY = new Balance(0, 0);
}
