package dev.coracle.lab.torture.host;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.GroupType;
import dev.coracle.QueryableStateMachine;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Event;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Recipient;
import dev.coracle.effects.Returned;
import dev.coracle.effects.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The bank accounts of one shard, which exercise the messages, timers and events of a plain state machine. */
final class AccountStateMachine
        implements ActiveStateMachine<AccountStateMachine.Request, Long>,
                QueryableStateMachine<AccountStateMachine.Request, Long> {
    sealed interface Request {}

    record Open(String account, long cents) implements Request {}

    record Transfer(String from, String to, long cents) implements Request {}

    /** Completes a transfer or a hold, or refunds a transfer. */
    record Credit(String account, long cents, String from) implements Request {}

    /** Deducts money for a second. */
    record Hold(String account, long cents) implements Request {}

    record Balance(String account) implements Request {}

    /** A query for the number of an account's balance changes. */
    record Bookings(String account) implements Request {}

    /** The event for a balance change. {@code number} counts the account's changes. */
    record Booked(String account, long number, long cents) {}

    record Account(long cents, long bookings) {}

    record Books(Map<String, Account> accounts) {}

    static final String NAME = "accounts";
    static final int SHARDS = 8;

    private static final Codec<Books> BOOKS = Codec.records(Books.class);

    static final GroupType<Request, Long, AccountStateMachine> TYPE = GroupType.of(
                    NAME, group -> new AccountStateMachine(), Codec.records(Request.class), Codec.int64())
            .stateCodec(BOOKS);

    private static final Topic<Booked> BOOKINGS = Topic.of("bookings", Codec.records(Booked.class));
    private static final Recipient<Request> ACCOUNTS = TYPE.recipient(NAME);

    private Map<String, Account> accounts = new HashMap<>();

    /** Configures a host to run the shards, and to append their events to a file. */
    static RaftHostBuilder declare(RaftHostBuilder host, Path statement) {
        return host.shards(NAME, TYPE, SHARDS).publisher(BOOKINGS, Publisher.blocking(events -> {
            for (Event<Booked> event : events) {
                // Write each line in one call, so that the lines of several processes do not interleave.
                Booked booked = event.value();
                String line = event.id() + " " + booked.account + " " + booked.number + " " + booked.cents + "\n";
                Files.writeString(statement, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            }
        }));
    }

    @Override
    public Long apply(Request request, Effects<Request> effects) {
        if (request instanceof Open open && !accounts.containsKey(open.account)) {
            accounts.put(open.account, new Account(0, 0));
            return book(open.account, open.cents, effects);
        } else if (request instanceof Transfer transfer) {
            effects.send(ACCOUNTS.of(transfer.to), new Credit(transfer.to, transfer.cents, transfer.from));
            return book(transfer.from, -transfer.cents, effects);
        } else if (request instanceof Hold hold) {
            Credit release = new Credit(hold.account, hold.cents, hold.account);
            effects.schedule("hold " + effects.entry().index(), effects.now().plusSeconds(1), release);
            return book(hold.account, -hold.cents, effects);
        } else if (request instanceof Credit credit) {
            return book(credit.account, credit.cents, effects);
        }
        throw new CommandRefusedException(request + " is not allowed");
    }

    /** Refunds a transfer to an account that does not exist. */
    @Override
    public Optional<Request> onReturned(Returned message) {
        return message.commandFor(ACCOUNTS)
                .map(Credit.class::cast)
                .map(credit -> new Credit(/* account= */ credit.from, credit.cents, /* from= */ credit.account));
    }

    private Account find(String name) {
        return Optional.ofNullable(accounts.get(name))
                .orElseThrow(() -> new CommandRefusedException("there is no account " + name));
    }

    private long book(String name, long cents, Effects<Request> effects) {
        Account before = find(name);
        Account after = new Account(before.cents + cents, before.bookings + 1);
        if (after.cents < 0) {
            throw new CommandRefusedException(name + " has only " + before.cents + " cents");
        }
        effects.emit(BOOKINGS, new Booked(name, after.bookings, cents));
        accounts.put(name, after);
        return after.cents;
    }

    @Override
    public Long query(Request query) {
        return query instanceof Bookings bookings
                ? find(bookings.account).bookings
                : find(((Balance) query).account).cents;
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
