package dev.coracle.lab.integration;

import static dev.coracle.lab.integration.TillParticipant.PATIENCE;

import dev.coracle.HostClient;
import dev.coracle.RaftException;
import dev.coracle.RaftHost;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A host or a client that searches. It uses only the API of ae09dae9, because it also runs on that release. */
public final class ScanParticipant implements Side, AutoCloseable {
    interface Before {
        record Item(int indexed, int unindexed) {}

        sealed interface Request {}

        record Put(int value) implements Request, Command<Item, Void> {
            @Override
            public Void run(Entity<Item> item) {
                item.set(new Item(value, value));
                return null;
            }
        }

        EntityType<Item> TYPE =
                EntityType.of("items", Item.class, Request.class).index("indexed");
    }

    record Item(int indexed, int unindexed, String added) {}

    sealed interface Request {}

    record Put(int value) implements Request, Command<Item, Void> {
        @Override
        public Void run(Entity<Item> item) {
            item.set(new Item(value, value, ""));
            return null;
        }
    }

    private static final EntityType<Item> TYPE =
            EntityType.of("items", Item.class, Request.class).index("indexed");

    private RaftHost host;
    private HostClient client;

    public static void main(String[] arguments) {
        new ScanParticipant().serve();
    }

    @Override
    public String perform(String... order) throws Exception {
        switch (order[0]) {
            case "host" -> {
                try (RaftHost earlier = start(Before.TYPE, order[1], order[2])) {
                    Entities<Before.Item> items =
                            Entities.of(earlier, Before.TYPE).withTimeout(PATIENCE);
                    IntStream.range(0, 600)
                            .mapToObj(i -> items.of("k" + i).call(new Before.Put(i)))
                            .toList()
                            .forEach(CompletableFuture::join);
                }
                host = start(TYPE, order[1], order[2]);
                Entities.of(host, TYPE)
                        .withTimeout(PATIENCE)
                        .of("new")
                        .call(new Put(-1))
                        .join();
            }
            case "connect" ->
                client = HostClient.builder()
                        .addresses(order[1])
                        .requestTimeout(PATIENCE)
                        .open();
            case "search" -> {
                Entities<Item> items = Entities.of(client, TYPE);
                var scans = search(items, "unindexed", Integer.parseInt(order[1]));
                var indexed = search(items, "indexed", 10);
                items.of("new").call(new Put(-2)).join();
                return "scans: " + outcomes(scans) + "; indexed: " + outcomes(indexed);
            }
            default -> throw new IllegalArgumentException(order[0]);
        }
        return "done";
    }

    private static RaftHost start(EntityType<?> type, String address, String directory) throws Exception {
        return type.addTo(RaftHost.builder(), 1)
                .raftAddress(address)
                .dataDirectory(Path.of(directory))
                .segmentBytes(1 << 20)
                .start();
    }

    private static List<CompletableFuture<String>> search(Entities<Item> items, String field, int times) {
        return IntStream.range(0, times)
                .mapToObj(i -> items.where(field, 99).list("", 10).handle((page, thrown) -> {
                    RaftException failure = thrown == null ? null : RaftException.of(thrown);
                    return failure == null
                            ? page.keys().toString()
                            : failure.kind() + " " + failure.certainty() + " " + failure.getMessage();
                }))
                .toList();
    }

    private static String outcomes(List<CompletableFuture<String>> searches) {
        return searches.stream()
                .map(CompletableFuture::join)
                .distinct()
                .sorted()
                .collect(Collectors.joining(" and "));
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
        if (host != null) {
            host.close();
        }
    }
}
