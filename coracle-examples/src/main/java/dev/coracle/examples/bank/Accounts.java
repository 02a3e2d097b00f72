package dev.coracle.examples.bank;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.GroupType;
import dev.coracle.QueryableStateMachine;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state machine for the accounts of one shard. Only opened accounts accept money.
 *
 * @deprecated the demo uses the entity {@code Account} in {@code dev.coracle.examples.ledger}
 */
@Deprecated
public final class Accounts
        implements ActiveStateMachine<Accounts.Request, Long>, QueryableStateMachine<Accounts.Request, Long> {
    /** A command or query. Its result is a balance unless documented otherwise. */
    public sealed interface Request {}

    /** Opens an account with some money. */
    public record Open(String account, long cents) implements Request {}

    /** Moves money to an account on any shard. */
    public record Transfer(String from, String to, long cents) implements Request {}

    /** A command that adds money to an account. It completes a transfer, or refunds a transfer that failed. */
    public record Credit(String account, long cents, String from) implements Request {
        Credit refund() {
            return new Credit(/* account= */ from, cents, /* from= */ account);
        }
    }

    /** A command that deducts money from an account temporarily, and returns the money after the given duration. */
    public record Hold(String account, long cents, Duration duration) implements Request {}

    /** Asks for a balance. */
    public record Balance(String account) implements Request {}

    /** A query for the number of an account's bookings (balance changes). */
    public record Bookings(String account) implements Request {}

    /** The event that is published for each balance change. {@code number} counts the changes to the account. */
    public record Booked(String account, long number, long cents) {}

    /** The state of one account: its balance in cents, and the number of changes to that balance so far. */
    public record Account(long cents, long bookings) {}

    /** The state as stored in a snapshot. */
    public record Books(Map<String, Account> accounts) {}

    private static final int MAX_HOLD_DAYS = 365;
    private static final Codec<Books> BOOKS = Codec.records(Books.class);

    /** The group type of the shards that store the accounts. */
    public static final GroupType<Request, Long, Accounts> TYPE = GroupType.of(
                    "accounts", group -> new Accounts(), Codec.records(Request.class), Codec.int64())
            .stateCodec(BOOKS)
            .commandCheck(Accounts::check);

    /** The topic to which an event is published for each balance change (booking). */
    public static final Topic<Booked> BOOKINGS = Topic.of("bookings", Codec.records(Booked.class));

    static final Recipient<Request> SHARDS = TYPE.recipient("accounts");

    private Map<String, Account> accounts = new HashMap<>();

    Accounts() {}

    /**
     * Rejects a command with a missing field before it is proposed, because an exception in {@code apply} would stop
     * the shard.
     */
    static void check(Request request) {
        if (request instanceof Open open) {
            require("account", open.account);
        } else if (request instanceof Transfer transfer) {
            require("from", transfer.from);
            require("to", transfer.to);
        } else if (request instanceof Credit credit) {
            require("account", credit.account);
            require("from", credit.from);
        } else if (request instanceof Hold hold) {
            require("account", hold.account);
            require("duration", hold.duration);
            if (hold.duration.isNegative() || hold.duration.toDays() >= MAX_HOLD_DAYS) {
                throw new CommandRefusedException(
                        "duration: " + hold.duration + " must be between 0 and " + MAX_HOLD_DAYS + " days");
            }
        }
    }

    private static void require(String field, @Nullable Object value) {
        if (value == null) {
            throw new CommandRefusedException(field + ": must not be missing");
        }
    }

    @Override
    public Long apply(Request request, Effects<Request> effects) {
        if (request instanceof Open open && !accounts.containsKey(open.account)) {
            return book(open.account, new Account(0, 0), open.cents, effects);
        } else if (request instanceof Transfer transfer && transfer.cents > 0) {
            effects.send(SHARDS.of(transfer.to), new Credit(transfer.to, transfer.cents, transfer.from));
            return book(transfer.from, find(transfer.from), -transfer.cents, effects);
        } else if (request instanceof Hold hold && hold.cents > 0) {
            effects.schedule(
                    "hold " + effects.entry().index(),
                    effects.now().plus(hold.duration),
                    new Credit(hold.account, hold.cents, hold.account));
            return book(hold.account, find(hold.account), -hold.cents, effects);
        } else if (request instanceof Credit credit) {
            return book(credit.account, find(credit.account), credit.cents, effects);
        }
        throw new CommandRefusedException(request + " is not allowed");
    }

    /** Refunds a transfer whose {@code Credit} message has come back, because the target account does not exist. */
    @Override
    public Optional<Request> onReturned(Returned message) {
        return message.commandFor(SHARDS).map(Credit.class::cast).map(Credit::refund);
    }

    private Account find(String name) {
        Account account = accounts.get(name);
        if (account == null) {
            throw new CommandRefusedException("there is no account " + name);
        }
        return account;
    }

    /**
     * Changes an account's balance, and publishes an event for the change. Refuses the command if the balance would
     * become negative.
     */
    private long book(String name, Account before, long cents, Effects<Request> effects) {
        Account after = new Account(before.cents + cents, before.bookings + 1);
        if (after.cents < 0) {
            throw new CommandRefusedException(name + " has only " + before.cents + " cents");
        }
        effects.emit(BOOKINGS, new Booked(name, after.bookings, cents));
        accounts.put(name, after);
        return after.cents;
    }

    @Override
    public Long query(Request question) {
        return question instanceof Bookings bookings
                ? find(bookings.account).bookings
                : find(((Balance) question).account).cents;
    }

    @Override
    public PinnedState snapshot() {
        Books copy = new Books(new HashMap<>(accounts));
        return out -> out.write(BOOKS.encode(copy));
    }

    @Override
    public void restore(InputStream in) throws IOException {
        accounts = BOOKS.decode(in.readAllBytes()).accounts;
    }
}
