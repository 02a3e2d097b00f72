package dev.coracle.node.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.transport.ConnectionLimit.Place;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Ports in a process with a limit of open files. */
class ConnectionLimitTest {
    private final AtomicInteger ports = new AtomicInteger();
    private final Set<Place> open = new HashSet<>();
    private int files = 360;

    private ConnectionLimit port() {
        return new ConnectionLimit(Integer.MAX_VALUE, () -> files - open.size(), ports);
    }

    private Place connect(ConnectionLimit port) {
        Place[] place = {null};
        place[0] = port.accept(() -> {
            open.remove(place[0]);
            place[0].release();
        });
        open.add(place[0]);
        return place[0];
    }

    private void flood(ConnectionLimit port, Consumer<Place> behaviour) {
        for (int i = 0; i < 1_000; i++) {
            behaviour.accept(connect(port));
        }
    }

    @Test
    void noKindOfCallerTakesMoreThanHalfOfTheFiles() {
        ConnectionLimit port = port();
        flood(port, place -> place.admitClient(false));
        flood(port, place -> place.admitClient(true));
        flood(port, Place::admitMember);
        flood(port, place -> {});
        assertThat(open.size()).isBetween(175, 185);
    }

    @Test
    void aMemberInItsHandshakeOutlastsSilentSocketsAndRefusedClients() {
        ConnectionLimit port = port();
        Place client = connect(port);
        assertThat(client.admitClient(false)).isTrue();
        flood(port, place -> place.admitClient(false));
        Place member = connect(port);
        member.spoke();
        flood(port, place -> {});
        flood(port, place -> assertThat(place.admitClient(false)).isFalse());
        member.admitMember();
        flood(port, Place::spoke);
        assertThat(open).contains(client, member);
    }

    @Test
    void portsThatOpenLaterGetRoomAndFilesRemain() {
        for (int i = 0; i < 5; i++) {
            ConnectionLimit port = port();
            assertThat(connect(port).admitClient(false)).isTrue();
            flood(port, place -> place.admitClient(false));
        }
        assertThat(files - open.size()).isGreaterThan(40);
    }

    @Test
    void theLimitFollowsWhatTheApplicationOpens() {
        ConnectionLimit port = port();
        files = 100;
        flood(port, place -> place.admitClient(false));
        assertThat(open).hasSize(50);
    }

    @Test
    void aPortWaitsForEvictedConnectionsToClose() {
        ConnectionLimit port = new ConnectionLimit(48, () -> files, ports);
        List<Place> places = new ArrayList<>();
        while (!port.isBacklogged() && places.size() < files) {
            places.add(port.accept(() -> {}));
        }
        assertThat(places).hasSize(56);
        assertThat(places.get(0).admitClient(false)).as("an evicted one").isFalse();
        places.get(0).release();
        assertThat(port.isBacklogged()).isFalse();
    }
}
