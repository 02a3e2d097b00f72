package dev.coracle.lab.integration;

import dev.coracle.Codec;
import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import dev.coracle.store.Store;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Runs members of a store. An order is a verb, a member's address, and the verb's arguments. */
final class StoreParticipant implements Side, AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Map<String, Store> members = new HashMap<>();

    public static void main(String[] arguments) {
        new StoreParticipant().serve();
    }

    @Override
    public String perform(String... order) throws Exception {
        Store store = members.get(order[1]);
        switch (order[0]) {
            case "start" -> {
                return start(order[1], Path.of(order[2]), order[3]);
            }
            case "stop" -> members.remove(order[1]).close();
            case "snapshot" -> store.member().orElseThrow().snapshot().get();
            case "lead" -> {
                var member = store.member().orElseThrow();
                return member.transferLeadership(member.id())
                        .handle((done, failure) -> failure == null)
                        .join()
                        .toString();
            }
            case "write" ->
                store.map("prices", Codec.int64())
                        .put(order[2], store.counter("writes").add(1));
            case "read" -> {
                return String.valueOf(
                        store.map("prices", Codec.int64()).get(order[2]).orElse(-1L));
            }
            case "verify" -> {
                return store.member()
                        .orElseThrow()
                        .verify(TIMEOUT)
                        .get()
                        .problems()
                        .toString();
            }
            default -> throw new IllegalArgumentException(order[0]);
        }
        return "done";
    }

    private String start(String address, Path directory, String seed) {
        try {
            members.put(address, Store.builder().requestTimeout(TIMEOUT).start(member -> {
                member.raftAddress(address).dataDirectory(directory);
                if (!seed.isEmpty()) {
                    member.join(seed);
                }
            }));
            return "done";
        } catch (StartException | StorageException e) {
            return e.toString().replace('\n', ' ');
        }
    }

    @Override
    public void close() {
        members.values().forEach(Store::close);
    }
}
