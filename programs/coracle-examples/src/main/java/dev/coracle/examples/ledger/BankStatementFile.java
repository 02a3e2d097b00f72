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

/** The file to which all hosts append the accounts' balance changes (bookings). */
record BankStatementFile(Path file) {
    /**
     * Appends bookings to the file, one per line. Each line is written in one call, so that the lines of several
     * processes do not interleave. Each write starts with a line break, in case a killed process left an incomplete
     * line.
     */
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

    /** Returns the published balance changes (bookings) in the order of their event IDs, without duplicate events. */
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
