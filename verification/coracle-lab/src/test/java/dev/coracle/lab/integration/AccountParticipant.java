package dev.coracle.lab.integration;

import static dev.coracle.lab.integration.Account.NOBODY;
import static dev.coracle.lab.integration.TillParticipant.PATIENCE;

import dev.coracle.HostClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.effects.Event;
import dev.coracle.effects.Once;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.EntityReport;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.Refusal;
import dev.coracle.lab.integration.Account.Book;
import dev.coracle.lab.integration.Account.Booking;
import dev.coracle.lab.integration.Account.Note;
import dev.coracle.lab.integration.Account.Open;
import dev.coracle.lab.integration.Account.Rows;
import dev.coracle.lab.integration.Account.Schedule;
import dev.coracle.lab.integration.Account.Transfer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** The hosts and the client of one version for {@link Account}. It runs on the jars of a release and on those of this build. */
public final class AccountParticipant implements Side, AutoCloseable {
    /** A wait may span a restart of all hosts. */
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(4);

    private final Map<String, RaftHost> hostsByAddress = new HashMap<>();
    private final List<Event<Booking>> published = new CopyOnWriteArrayList<>();
    private volatile CompletableFuture<Boolean> mayPublish = CompletableFuture.completedFuture(true);
    private final Map<String, String> taskKeysByAccount = new ConcurrentHashMap<>();
    private final Map<String, CompletableFuture<Account>> waitsByAccount = new HashMap<>();
    private boolean hasTasks;
    private HostClient client;

    /** The entity type with which hosts start. */
    EntityType<?> hostedType = Account.TYPE;

    public static void main(String[] arguments) {
        new AccountParticipant().serve();
    }

    /** Prints the numbers of timers, request keys, parked items and waiting messages, and each backlog with its count. */
    static String pending(EffectsStatus status) {
        return status.timers() + " " + status.keys() + " " + status.parked() + " " + status.waitingMessages() + " "
                + status.backlogs().stream()
                        .map(backlog -> backlog.name() + " " + backlog.count())
                        .sorted()
                        .toList();
    }

    /** Makes a booking and a refused booking with numbered request keys, and prints the balance and the refusal. */
    static String useKeys(EntityRef<Account> account, int number) {
        long cents =
                account.call(new Book(500), Once.key("paid-" + number)).join().cents();
        return cents + " "
                + account.call(new Book(-1_000_000), Once.key("refused-" + number))
                        .handle((result, failure) ->
                                Refusal.in(failure).orElseThrow().getMessage())
                        .join();
    }

    @Override
    public String perform(String... order) throws Exception {
        switch (order[0]) {
            case "origin" -> {
                return String.valueOf(
                        Entities.class.getProtectionDomain().getCodeSource().getLocation());
            }
            case "start" -> start(order[1], Path.of(order[2]), order[3], Long.parseLong(order[4]));
            case "stop" -> hostsByAddress.remove(order[1]).close();
            case "connect" ->
                client = HostClient.builder()
                        .addresses(order[1])
                        .requestTimeout(PATIENCE)
                        .open();
            case "break" -> {
                Account.fixed = false;
                mayPublish = new CompletableFuture<>();
            }
            case "fix" -> {
                Account.fixed = true;
                mayPublish.complete(true);
            }
            case "open" -> call(order[1], new Open());
            case "use keys" -> {
                return useKeys(account(order[1]), 1);
            }
            case "book" -> {
                return account(order[1])
                        .call(new Book(Long.parseLong(order[2])))
                        .join()
                        .toString();
            }
            case "create work" -> createWork(order[1], order[2]);
            case "enable tasks" -> {
                hasTasks = true;
                hostedType = DepositTask.ACCOUNTS;
            }
            case "start task" -> call(order[1], new Schedule(List.of(DepositTask.NAME), Instant.EPOCH, 256, false));
            case "task key" -> {
                return taskKeysByAccount.getOrDefault(order[1], "");
            }
            case "enable index" -> hostedType = hostedType.index("cents");
            case "search" -> {
                return String.join(
                        ",",
                        accounts()
                                .where("cents", Long.parseLong(order[1]))
                                .list("", 1000)
                                .join()
                                .keys());
            }
            case "begin wait" -> {
                long cents = Long.parseLong(order[2]);
                waitsByAccount.put(order[1], account(order[1]).await(state -> state.cents() == cents, WAIT_TIMEOUT));
            }
            case "end wait" -> {
                return String.valueOf(waitsByAccount.remove(order[1]).join().cents());
            }
            case "retry" -> {
                for (String id : admin().parked("", 100).join().keys()) {
                    admin().repeat(id).join();
                }
            }
            case "describe" -> {
                return describe(order[1]);
            }
            case "rows" -> {
                return account(order[1]).query(new Rows()).join();
            }
            case "events" -> {
                return published.stream()
                        .filter(event -> event.value().account().equals(order[1]))
                        .map(event -> event.id() + " " + event.source() + " " + event.time() + "="
                                + event.value().cents())
                        .collect(Collectors.joining(","));
            }
            default -> throw new IllegalArgumentException(order[0]);
        }
        return "";
    }

    private void start(String address, Path directory, String join, long aheadMillis) throws Exception {
        RaftHostBuilder builder = hostedType
                .addTo(RaftHost.builder(), 2)
                .raftAddress(address)
                .dataDirectory(directory)
                .requestTimeout(PATIENCE)
                .tickInterval(Duration.ofMillis(50))
                .segmentBytes(64 << 10)
                .publisher(Account.BOOKED, events -> mayPublish.thenRun(() -> published.addAll(events)));
        if (hasTasks) {
            DepositTask.addHandler(builder, taskKeysByAccount::put);
        }
        hostsByAddress.put(address, Till.start(join.isEmpty() ? builder : builder.join(join), aheadMillis));
    }

    /** Each amount is a power of two, so a balance tells which of the timers and messages have run. */
    private void createWork(String payer, String payee) {
        call(payer, new Note("payee", payee));
        call(payer, new Transfer(payee, 1, false));
        call(payer, new Transfer(NOBODY, 2, false));
        call(payer, new Schedule(List.of("due"), Instant.EPOCH, 4, false));
        call(payer, new Schedule(List.of("later"), Till.FUTURE.minusSeconds(1), 8, false));
        call(payer, new Schedule(List.of("fragile"), Instant.EPOCH, 16, true));
        call(payer, new Transfer(payee, 32, true));
        call(payer, new Transfer(payee, 64, false));
        call(payer, new Transfer(NOBODY, 128, true));
    }

    /** Prints the balance, the names of the timers, and each parked item with the number of messages behind it. */
    private String describe(String key) {
        EntityReport report = admin().inspect(key).join();
        return account(key).find().join().orElseThrow().cents() + " "
                + report.timers().keys() + " "
                + report.parked().values().stream()
                        .map(work -> work.kind() + " " + work.waiting())
                        .sorted()
                        .toList();
    }

    private void call(String key, Command<Account, ?> command) {
        account(key).call(command, Once.key(UUID.randomUUID().toString())).join();
    }

    private EntityRef<Account> account(String key) {
        return accounts().of(key);
    }

    private Entities<Account> accounts() {
        return Entities.of(client, Account.TYPE);
    }

    private EntityAdmin admin() {
        return EntityAdmin.of(client, Account.TYPE.name());
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
        hostsByAddress.values().forEach(RaftHost::close);
        Account.fixed = false;
    }
}
