package dev.coracle.lab.integration;

import static dev.coracle.lab.integration.TillParticipant.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.Event;
import dev.coracle.effects.Publisher;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Page;
import dev.coracle.lab.integration.Parcels.Customer;
import dev.coracle.lab.integration.Parcels.Milligrams;
import dev.coracle.lab.integration.Parcels.Status;
import dev.coracle.lab.integration.Parcels.V1;
import dev.coracle.lab.integration.Parcels.V2;
import dev.coracle.lab.integration.Parcels.V3;
import dev.coracle.testsupport.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;

/** A single host for any version of {@link Parcels}. It runs on the jars of a release and on those of this build. */
public final class ParcelParticipant implements Side, AutoCloseable {
    private final Set<String> published = new ConcurrentSkipListSet<>();
    private RaftHost host;
    private String deployed;

    public static void main(String[] arguments) {
        new ParcelParticipant().serve();
    }

    /** Waits until a host warns of no index. Until then searches may scan, which would hide a wrong index. */
    static void awaitIndexes(Supplier<HostStatus> status) {
        Await.untilAsserted(() -> assertThat(status.get().groups())
                .flatMap(GroupStatus::warnings)
                .noneMatch(warning -> warning.contains("index")));
    }

    /** Searches twice, because a client's first search scans the shards that have states of earlier schemas. */
    static Page<String, V3.Parcel> search(Entities.Selection<V3.Parcel> selection) {
        Page<String, V3.Parcel> scanned = selection.list("", 100).join();
        Page<String, V3.Parcel> indexed = selection.list("", 100).join();
        assertThat(indexed.entries()).isEqualTo(scanned.entries());
        return indexed;
    }

    @Override
    public String perform(String... order) throws Exception {
        switch (order[0]) {
            case "origin" -> {
                return String.valueOf(
                        Entities.class.getProtectionDomain().getCodeSource().getLocation());
            }
            case "start" -> start(RaftHost.builder(), order[1], order[2], order[3]);
            case "start and publish" ->
                start(
                        RaftHost.builder().publisher(V3.WEIGHED, Publisher.blocking(this::publish)),
                        order[1],
                        order[2],
                        "V3");
            case "stop" -> close();
            case "accept" -> accept(order[1], new Customer(order[2], order[2]));
            case "send" -> call(V3.TYPE, order[1], new V3.Add(new Milligrams(1)));
            case "events" -> {
                Await.until("the events", () -> published.size() >= Integer.parseInt(order[1]));
                return String.join(",", published);
            }
            case "search status" -> {
                return search("status", Status.valueOf(order[1]));
            }
            case "search customer" -> {
                return search("customer.id", order[1]);
            }
            default -> throw new IllegalArgumentException(order[0]);
        }
        return "";
    }

    private void start(RaftHostBuilder builder, String address, String directory, String version) throws Exception {
        deployed = version;
        EntityType<?> type = switch (version) {
            case "V1" -> V1.TYPE;
            case "V2" -> V2.TYPE;
            default -> V3.TYPE;
        };
        host = type.addTo(builder, 2)
                .raftAddress(address)
                .dataDirectory(Path.of(directory))
                .requestTimeout(PATIENCE)
                .tickInterval(Duration.ofMillis(50))
                .segmentBytes(64 << 10)
                .start();
        host.awaitLeaders(PATIENCE).join();
        awaitIndexes(host::status);
    }

    private void publish(List<Event<V3.Weighed>> events) {
        for (Event<V3.Weighed> event : events) {
            published.add(event.value().key() + " " + event.value().weight().amount());
        }
    }

    private void accept(String key, Customer customer) {
        switch (deployed) {
            case "V1" -> call(V1.TYPE, key, new V1.Accept(customer, Status.OPEN));
            case "V2" -> call(V2.TYPE, key, new V2.Accept(customer, Status.OPEN));
            default -> call(V3.TYPE, key, new V3.Accept(customer, Status.OPEN));
        }
    }

    private <S> void call(EntityType<S> type, String key, Command<S, ?> command) {
        Entities.of(host, type).of(key).call(command).join();
    }

    private String search(String field, Object value) {
        return search(Entities.of(host, V3.TYPE).where(field, value)).entries().stream()
                .map(entry -> entry.key() + " " + entry.value().weight().amount())
                .toList()
                .toString();
    }

    @Override
    public void close() {
        if (host != null) {
            host.close();
        }
    }
}
