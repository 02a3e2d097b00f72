package dev.coracle.lab.integration;

import dev.coracle.Codec;
import dev.coracle.store.Store;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreMap;
import java.time.Duration;

/** A client of the store's maps. An order is a verb, the name of a map, and the name of a record. */
record MapParticipant(Store store) implements Side {
    record Price(long cents, long tax) {}

    record Swapped(long tax, long cents) {}

    public static void main(String[] arguments) {
        new MapParticipant(Store.builder()
                        .requestTimeout(Duration.ofSeconds(60))
                        .connect(client -> client.addresses(arguments[0])))
                .serve();
    }

    @Override
    public String perform(String... order) {
        return order[2].equals("Price")
                ? perform(order[0], store.map(order[1], Codec.records(Price.class)), new Price(1000, 190))
                : perform(order[0], store.map(order[1], Codec.records(Swapped.class)), new Swapped(190, 1000));
    }

    private static <V> String perform(String verb, StoreMap<V> map, V value) {
        try {
            if (verb.equals("put")) {
                map.put("rope", value);
            }
            return map.get("rope").orElseThrow().equals(value) ? "right" : "misread";
        } catch (StoreException e) {
            return e.getMessage().contains("moved from position") ? "refused" : e.getMessage();
        }
    }
}
