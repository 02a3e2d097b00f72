package dev.coracle.race;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the race and its trials tell each other. */
class LinesTest {
    @Test
    void aSiteComesBackFromItsArguments() {
        Site site = new Site(
                List.of(20_001, 20_002), Path.of("a folder"), Path.of("memory"), Timeouts.LONG, AeronIdle.SLEEP);

        assertThat(Site.parse(site.toArguments())).isEqualTo(site);
    }

    @Test
    void anOrderComesBackFromItsLine() {
        List<Order> orders = List.of(
                new Order.Leads(2),
                new Order.Call(Order.CLIENT, Request.READ, Load.random(1_000), 250),
                new Order.Kill(1, 4_711));

        assertThat(orders.stream().map(Order::toLine).map(Order::parse)).isEqualTo(orders);
    }

    @Test
    void aSampleComesBackFromItsLine() {
        Sample sample = new Sample(1_024, 41_234.5, 0.125, 1.5, 20, 33.25, 7, 9);

        assertThat(Sample.parse(sample.toLine())).isEqualTo(sample);
    }
}
