package dev.coracle.examples.ledger;

import dev.coracle.effects.Event;
import dev.coracle.examples.ledger.Account.Booking;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** The file to which all hosts publish their bookings. */
record Statement(Path file) {
    /** One write keeps the lines of several processes apart. The first line break ends what a killed one has left. */
    void append(List<Event<Booking>> events) throws IOException {
        try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (Event<Booking> event : events) {
                Booking booking = event.value();
                String line = "\n" + event.id() + " " + booking.account() + " " + booking.number() + " "
                        + booking.cents() + " .";
                out.write(line.getBytes(StandardCharsets.UTF_8));
            }
        }
    }

    /** The bookings in the order of their events' ids, each event once. */
    List<Booking> read() throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> line.endsWith(" ."))
                .sorted()
                .distinct()
                .map(line -> line.split(" ", -1))
                .map(words -> new Booking(words[1], Long.parseLong(words[2]), Long.parseLong(words[3])))
                .toList();
    }
}
