package dev.coracle;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;

/** How many pieces there are. Takes {@code +5}, {@code -5}, {@code clear}, and the questions {@code count} and {@code time}. */
public final class Stock implements QueryableStateMachine<String, Long> {
    private long pieces;
    public volatile EntryInfo last = EntryInfo.of(0, null);

    @Override
    public Long apply(String command, EntryInfo entry) {
        Long result = apply(command);
        last = entry;
        return result;
    }

    @Override
    public Long apply(String command) {
        if (command.equals("clear")) {
            pieces = 0;
            return null;
        }
        long change = Long.parseLong(command);
        if (pieces + change < 0) {
            throw new CommandRefusedException("there are only " + pieces + " pieces");
        }
        pieces += change;
        return pieces;
    }

    @Override
    public Long query(String query) {
        return switch (query) {
            case "count" -> pieces;
            case "time" -> last.time().map(Instant::toEpochMilli).orElse(null);
            default -> throw new CommandRefusedException("no question: " + query);
        };
    }

    public long pieces() {
        return pieces;
    }

    @Override
    public PinnedState snapshot() {
        long pinned = pieces;
        return out -> new DataOutputStream(out).writeLong(pinned);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        pieces = new DataInputStream(in).readLong();
    }
}
