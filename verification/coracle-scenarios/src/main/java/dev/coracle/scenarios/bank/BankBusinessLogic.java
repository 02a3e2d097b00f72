package dev.coracle.scenarios.bank;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import dev.coracle.scenarios.operations.ApplicationRelease;
import dev.coracle.testkit.internal.base.SimulatedBugException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The business logic of the simulated bank. Each instance serves one replica and behaves as one release of the
 * application. It deliberately does not deduplicate commands, so that a command that is applied twice appears twice in
 * the list of bookings.
 */
public final class BankBusinessLogic {
    static final String TYPE = "account";
    static final Codec<Command> COMMANDS = Codec.records(Command.class);
    static final Topic<Booking> BOOKINGS = Topic.of("bookings", Booking.CODEC);

    /**
     * The topic of an extra event that makes application versions behave differently. Odd versions emit this event
     * before each booking event. A deliberately faulty release may emit it at even versions instead.
     */
    static final Topic<Booking> NOTICES = Topic.of("notices", Booking.CODEC);

    private final ApplicationRelease release;
    private Consumer<List<Booking>> witness = journal -> {};
    private boolean isDamaged;

    BankBusinessLogic(ApplicationRelease release) {
        this.release = release;
    }

    /**
     * Initializes this object when its replica starts.
     *
     * @param newWitness called after each booking with the list of all bookings so far
     * @param damaged whether {@code checkFiles} should fail, to simulate a damaged replica
     */
    void onStart(Consumer<List<Booking>> newWitness, boolean damaged) {
        witness = newWitness;
        isDamaged = damaged;
    }

    public void checkFiles() throws IOException {
        if (isDamaged) {
            throw new IOException("the test has damaged this replica");
        }
    }

    Booking apply(AccountStateMachine account, Command command, Effects<Command> effects) {
        Booking booking = bookingFor(
                account,
                command,
                new Booking.Stamp(effects.entry().index(), effects.now().toEpochMilli()));
        PaymentRequest payment = booking.payment();
        int version = effects.entry().requiredApplicationVersion();
        if ((version % 2 == 1) != (release.mistake() % 2 == 1)) {
            effects.emit(NOTICES, booking);
        }
        effects.emit(BOOKINGS, booking);
        String timer = payment.timer();
        if (command instanceof Command.Order order) {
            long factor = 1L + version % 2 + (release.mistake() > 0 && release.mistake() % 2 == 0 ? 2 : 0);
            effects.schedule(
                    timer, effects.now().plusMillis(factor * order.delayMillis()), new Command.Pay(payment, 0));
        } else if (command instanceof Command.Cancel) {
            effects.cancel(timer);
        } else if (command instanceof Command.Pay) {
            effects.send(recipient(payment.to()), new Command.Settle(Booking.Kind.CREDIT, booking));
        }
        account.append(booking);
        witness.accept(account.journal());
        return booking;
    }

    private Booking bookingFor(AccountStateMachine account, Command command, Booking.Stamp entry) {
        if (command instanceof Command.Pay pay) {
            return new Booking(Booking.Kind.DEBIT, pay.payment(), entry, entry);
        } else if (command instanceof Command.Order order) {
            return new Booking(Booking.Kind.ORDER, order.payment(), entry, entry);
        } else if (command instanceof Command.Cancel cancel) {
            if (!account.journal().stream()
                    .filter(line -> line.payment().equals(cancel.payment()))
                    .map(Booking::kind)
                    .toList()
                    .equals(List.of(Booking.Kind.ORDER))) {
                throw new CommandRefusedException("the order is not open");
            }
            return new Booking(Booking.Kind.CANCELLATION, cancel.payment(), entry, entry);
        }
        Command.Settle settle = (Command.Settle) command;
        PaymentRequest payment = settle.debit().payment();
        if (settle.kind() == Booking.Kind.CREDIT && payment.bug() > release.fixedBugs()) {
            throw new SimulatedBugException();
        } else if (settle.kind() == Booking.Kind.CREDIT && payment.isUnwanted()) {
            throw new CommandRefusedException("the payment is not wanted");
        }
        return new Booking(settle.kind(), payment, entry, settle.debit().entry());
    }

    static Optional<Command> refund(Returned message) {
        Booking.Kind kind =
                message.kind() == Returned.Kind.RECIPIENT_DELETED ? Booking.Kind.DOUBTFUL_REFUND : Booking.Kind.REFUND;
        return message.commandFor(recipient(message.recipient()))
                .map(credit -> new Command.Settle(kind, ((Command.Settle) credit).debit()));
    }

    /**
     * Returns the recipient that addresses the named group. If the name is that of a shard, the shard's number is used
     * as the key hash, which selects exactly that shard.
     */
    private static Recipient<Command> recipient(String group) {
        String[] parts = group.split("/", -1);
        return new Recipient<>(
                parts[0], TYPE, COMMANDS, command -> 0, parts.length == 1 ? -1 : Long.parseLong(parts[1]));
    }
}
