package dev.coracle.entities.simulation;

import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.ShardCountersAndCursors;
import dev.coracle.entities.internal.format.ShardMetadata;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.internal.shard.ShardStateMachine;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.testkit.internal.base.SimulatedBugException;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Stands between the framework and one replica, on the heap or on disk. It tells the audit what that applies, and adds faults. */
final class Witness implements InvocationHandler {
    /** A query for this key makes the leader look for leftover rows. */
    static final String SEARCH = "search";

    private static final int ENTRIES_PER_DIGEST = 16;

    /** A replica may keep something for each kind of job, and for each other shard. */
    private static final int MAX_RETAINED_OBJECTS = 10;

    private final ShardStateMachine shard;
    private final Audit audit;
    private final Function<Life, Rules> deployed;
    private final TaskProvider provider;
    private TaskWitness tasks;
    private Rules rules;

    /** Null in a cluster that only tries a release. */
    private Life life;

    private Past past;
    private Batch lastBatch;
    private boolean isDamaged;

    /** The pauses of commands that the shard had before its latest entry. */
    private List<ShardCountersAndCursors.Suspicion> pauses = List.of();

    Witness(ShardStateMachine shard, Audit audit, Function<Life, Rules> deployed, TaskProvider provider) {
        this.provider = provider;
        this.shard = shard;
        this.audit = audit;
        this.deployed = deployed;
        rules = deployed.apply(null);
        past = audit.lives.empty;
    }

    ShardStateMachine machine() {
        Class<?>[] types = Stream.<Class<?>>of(ShardStateMachine.class, DiskStateMachine.class)
                .filter(type -> type.isInstance(shard))
                .toArray(Class<?>[]::new);
        return (ShardStateMachine) Proxy.newProxyInstance(Witness.class.getClassLoader(), types, this);
    }

    void onStart(World.Replica replica, boolean damaged) {
        life = audit.lifeOf(replica);
        rules = deployed.apply(life);
        isDamaged = damaged;
    }

    @Override
    @SuppressWarnings("unchecked")
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        boolean loads = name.equals("restore") || name.equals("open");
        if (name.equals("decide")) {
            synchronized (provider) {
                return decide((DecidingStateMachine.Turn<ShardRequest, ShardResponse>) arguments[0]);
            }
        } else if (name.equals("setEnvironment")) {
            tasks = new TaskWitness(shard, (DecidingStateMachine.Environment) arguments[0], audit, provider);
            shard.setEnvironment(tasks);
            return null;
        } else if (name.equals("onLeadership")) {
            synchronized (provider) {
                tasks.onLeadership((Long) arguments[0]);
                shard.onLeadership((Long) arguments[0]);
            }
            return null;
        } else if (name.equals("finishTasks")) {
            synchronized (provider) {
                return tasks.finishTasks((Long) arguments[0]);
            }
        } else if (name.equals("resumeTasks")) {
            synchronized (provider) {
                tasks.resumeTasks();
            }
            return null;
        } else if (loads && isDamaged) {
            throw new IOException("the test has damaged this replica");
        } else if (name.equals("apply")
                && arguments[0] instanceof Letter letter
                && letter.reason() == null
                && Mail.of(letter).step().bug() > rules.release().fixedBugs()) {
            // No rule can stop a replica, so this stands for a bug of the library.
            throw new SimulatedBugException();
        }
        if (name.equals("apply")) {
            pauses = shard.state().head().progress().suspicions().stream()
                    .filter(pause -> !pause.commandClass().equals(Account.CHARGE.name()))
                    .toList();
        }
        Object result;
        try {
            result = method.invoke(shard, arguments);
        } catch (InvocationTargetException e) {
            audit.require(
                    !name.equals("apply") || e.getCause() instanceof CommandRefusedException,
                    Promise.ATOMIC,
                    "%s stops: %s",
                    life,
                    e.getCause());
            throw e.getCause();
        }
        if (life != null) {
            after(name, arguments);
        }
        return result;
    }

    private void after(String method, Object[] arguments) throws IllegalAccessException {
        switch (method) {
            case "restore", "open" -> past = audit.onLoaded(life, index(), digest());
            case "snapshot", "checkpoint" -> audit.onRows(life, past, index(), digest());
            case "apply" -> {
                past = audit.onApplied(life, past, (ShardRequest) arguments[0], index());
                if (!pauses.isEmpty() && arguments[0] instanceof Batch batch) {
                    audit.onAppliedWhilePaused(batch, pauses);
                }
                lastBatch = arguments[0] instanceof Batch batch ? batch : lastBatch;
                if (index() % ENTRIES_PER_DIGEST == 0) {
                    int objects;
                    synchronized (provider) {
                        objects = Retained.largestCollectionOf(shard);
                    }
                    audit.require(
                            objects <= MAX_RETAINED_OBJECTS,
                            Promise.BOUNDED_HEAP,
                            "%s keeps %d objects",
                            life,
                            objects);
                    audit.onRows(life, past, index(), digest());
                }
            }
            case "queryAsync" -> {
                if (arguments[0] instanceof ShardRequest.Find find && find.key().equals(SEARCH)) {
                    life.leftovers = leftovers();
                }
            }
            default -> {}
        }
    }

    /** Faults alone would rarely outdate a batch, so some are replaced by one that is. */
    private Optional<ShardRequest> decide(DecidingStateMachine.Turn<ShardRequest, ShardResponse> turn) {
        if (life != null) {
            audit.onTurn(life, index());
            life.hasPause = !shard.state().head().progress().suspicions().isEmpty();
        }
        if (turn.roomBytes() == 0 && turn.hasReceivedTooMuch()) {
            audit.saw("a full shard");
        }
        rules.level().set(turn.requiredLevel());
        Rules.CURRENT.set(rules);
        try {
            long messages = rules.messages().get();
            boolean maySend = turn.roomBytes() > 0;
            long uncounted = rules.drops().get() - shard.droppedMessages();
            tasks.beforeTurn(turn, life, past);
            Optional<ShardRequest> next = shard.decide(turn);
            tasks.afterTurn(next);
            audit.require(
                    rules.drops().get() - shard.droppedMessages() == uncounted,
                    Promise.DROPS_COUNTED,
                    "%s miscounts the messages that it drops",
                    life);
            audit.require(
                    next.isPresent() || !maySend || rules.messages().get() == messages,
                    Promise.PROGRESS,
                    "%s lets a message wait although it may send",
                    life);
            return next.map(batch -> lastBatch != null && rules.random().nextInt(50) == 0 ? lastBatch : batch);
        } catch (RuntimeException | StackOverflowError e) {
            audit.require(false, Promise.ATOMIC, "%s stops: %s", life, EntityStringValidator.describe(e));
            throw e;
        } finally {
            Rules.CURRENT.remove();
        }
    }

    private long index() {
        ShardMetadata metadata = shard.state().head();
        return Math.max(metadata.basis(), metadata.receivedIndex());
    }

    private long digest() {
        long[] digest = {0};
        CRC32C checksum = new CRC32C();
        scan((key, value) -> {
            checksum.update(key);
            checksum.update(value);
            digest[0] = 31 * digest[0] + checksum.getValue();
        });
        return digest[0];
    }

    private List<String> leftovers() {
        List<String> found = new ArrayList<>();
        scan((key, value) -> {
            if (!isNeededAtRest(key, value)) {
                found.add((char) key[0] + " " + HexFormat.of().formatHex(key));
            }
        });
        return found;
    }

    private boolean isNeededAtRest(byte[] key, byte[] value) {
        return switch (key[0]) {
            case RowKeys.STATE, RowKeys.KEPT, RowKeys.SCHEMAS -> true;
            case RowKeys.CHORES -> value[0] == RowKeys.KEPT;
            case RowKeys.OWNED -> {
                RowValueFormats.State owner =
                        ShardAccess.rowsOf(shard).get(RowKeys.state(RowKeys.entityOf(key)), RowValueFormats.STATE);
                yield owner != null
                        && owner.incarnation() == RowKeys.numberOf(key)
                        && !RowKeys.isTimer(key)
                        && !RowKeys.isTask(key);
            }
            default ->
                Arrays.equals(key, RowKeys.head())
                        && shard.receivedBytes() == 0
                        && shard.storedWork().waitingMessages() == 0;
        };
    }

    private void scan(BiConsumer<byte[], byte[]> visitor) {
        ShardAccess.rowsOf(shard).scan(new byte[] {0}, new byte[] {-1}, false, (key, value) -> {
            visitor.accept(key, value);
            return true;
        });
    }
}
