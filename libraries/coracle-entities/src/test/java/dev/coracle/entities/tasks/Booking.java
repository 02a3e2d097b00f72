package dev.coracle.entities.tasks;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Query;
import dev.coracle.entities.Task;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** An entity that starts tasks, uses a service, and lists the commands that have run on it. */
record Booking(List<String> notes) {
    static final Task<Booking, Long> CHARGE = Task.of("charge", Long.class);

    interface PriceList {
        long price();
    }

    sealed interface Request {}

    static EntityType<Booking> with(Task<Booking, Long> task) {
        return EntityType.of("bookings", Booking.class, Request.class).task(task);
    }

    record Note(String text) implements Request, Command<Booking, Void> {
        @Override
        public Void run(Entity<Booking> booking) {
            List<String> before = booking.exists() ? booking.state().notes : List.of();
            booking.set(
                    new Booking(Stream.concat(before.stream(), Stream.of(text)).toList()));
            return null;
        }
    }

    record Pay(long cents) implements Request, Command<Booking, Void> {
        @Override
        public Void run(Entity<Booking> booking) {
            booking.set(booking.exists() ? booking.state() : new Booking(List.of()));
            booking.start("payment", CHARGE, cents);
            if (cents < 0) {
                throw new IllegalArgumentException("negative");
            }
            return null;
        }
    }

    record Cancel(boolean deletes) implements Request, Command<Booking, Void> {
        @Override
        public Void run(Entity<Booking> booking) {
            if (deletes) {
                booking.delete();
                booking.create(new Booking(List.of()));
            } else {
                booking.cancelTask("payment");
            }
            return null;
        }
    }

    record NotePrice() implements Request, Command<Booking, Void> {
        @Override
        public Void run(Entity<Booking> booking) {
            try {
                return new Note("price " + booking.service(PriceList.class).price()).run(booking);
            } catch (IllegalStateException ignored) {
                return new Note("no price").run(booking);
            }
        }
    }

    record Price() implements Request, Query<Booking, Long> {
        @Override
        public Long run(EntityView<Booking> booking) {
            return booking.service(PriceList.class).price();
        }
    }

    /** Schedules and sends commands of which some need the price list. */
    record Later() implements Request, Command<Booking, Void> {
        @Override
        public Void run(Entity<Booking> booking) {
            EntityType<Booking> type = with(CHARGE);
            booking.set(new Booking(List.of()));
            booking.schedule("a", booking.now().plus(Duration.ofMillis(1)), new NotePrice());
            booking.schedule("b", booking.now().plus(Duration.ofMillis(2)), new Note("timer"));
            booking.send(type, "bob", new NotePrice());
            booking.send(type, "bob", new Note("second"));
            booking.send(type, "eve", new Note("message"));
            return null;
        }
    }
}
