package dev.coracle.examples.bank;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.GroupType;
import dev.coracle.QueryableStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The accounts of one shard. Only accounts that were opened take money. */
public final class Accounts extends ActiveValueStateMachine<Accounts.Request, Long, Accounts.Books>
        implements QueryableStateMachine<Accounts.Request, Long> {
    /** The commands and queries. Each gives a balance, unless it says otherwise. */
    public sealed interface Request {}

    /** Opens an account with some money. */
    public record Open(String account, long cents) implements Request {}

    /** Moves money to an account on any shard. */
    public record Transfer(String from, String to, long cents) implements Request {}

    /** The second half of a transfer, or its refund. */
    public record Credit(String account, long cents, String from) implements Request {
        Credit refund() {
            return new Credit(/* account= */ from, cents, /* from= */ account);
        }
    }

    /** Takes money off an account until the hold expires. */
    public record Hold(String account, long cents, Duration duration) implements Request {}

    /** Asks for a balance. */
    public record Balance(String account) implements Request {}

    /** Asks for the number of an account's bookings. */
    public record Bookings(String account) implements Request {}

    /** The event of each change of a balance, numbered for its account. */
    public record Booked(String account, long number, long cents) {}

    /** One account. */
    public record Account(long cents, long bookings) {}

    /** The state. */
    public record Books(Map<String, Account> accounts) {}

    /** The type of the shards. */
    public static final GroupType<Request, Long, Accounts> TYPE =
            GroupType.of("accounts", group -> new Accounts(), Codec.records(Request.class), Codec.int64());

    /** The topic of the bookings. */
    public static final Topic<Booked> BOOKINGS = Topic.of("bookings", Codec.records(Booked.class));

    static final Recipient<Request> SHARDS = TYPE.recipient("accounts");

    Accounts() {
        super(new Books(Map.of()), Codec.records(Books.class), Accounts::rules);
    }

    private static Next<Books, Long> rules(Books books, Request request, Effects<Request> effects) {
        if (request instanceof Open open && !books.accounts.containsKey(open.account)) {
            return book(books, open.account, new Account(0, 0), open.cents, effects);
        } else if (request instanceof Transfer transfer && transfer.cents > 0) {
            effects.send(SHARDS.of(transfer.to), new Credit(transfer.to, transfer.cents, transfer.from));
            return book(books, transfer.from, find(books, transfer.from), -transfer.cents, effects);
        } else if (request instanceof Hold hold && hold.cents > 0) {
            effects.schedule(
                    "hold " + effects.entry().index(),
                    effects.now().plus(hold.duration),
                    new Credit(hold.account, hold.cents, hold.account));
            return book(books, hold.account, find(books, hold.account), -hold.cents, effects);
        } else if (request instanceof Credit credit) {
            return book(books, credit.account, find(books, credit.account), credit.cents, effects);
        }
        throw new CommandRefusedException(request + " is not allowed");
    }

    /** Money for an account that does not exist goes back. */
    @Override
    public Optional<Request> onReturned(Returned message) {
        return message.commandFor(SHARDS).map(Credit.class::cast).map(Credit::refund);
    }

    private static Account find(Books books, String name) {
        Account account = books.accounts.get(name);
        if (account == null) {
            throw new CommandRefusedException("there is no account " + name);
        }
        return account;
    }

    /** A refusal also takes back the effects of its command. */
    private static Next<Books, Long> book(
            Books books, String name, Account before, long cents, Effects<Request> effects) {
        Account after = new Account(before.cents + cents, before.bookings + 1);
        if (after.cents < 0) {
            throw new CommandRefusedException(name + " has only " + before.cents + " cents");
        }
        effects.emit(BOOKINGS, new Booked(name, after.bookings, cents));
        Map<String, Account> accounts = new TreeMap<>(books.accounts);
        accounts.put(name, after);
        return new Next<>(new Books(accounts), after.cents);
    }

    @Override
    public Long query(Request question) {
        return question instanceof Bookings bookings
                ? find(value(), bookings.account).bookings
                : find(value(), ((Balance) question).account).cents;
    }
}
