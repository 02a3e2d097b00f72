package dev.coracle.entities.schemas;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Query;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.schemas.DataModel.Promise;
import dev.coracle.entities.schemas.RandomVersion.Role;
import java.util.List;

/**
 * The business logic of one host, which the generated commands and queries delegate to. A call adds a row, and causes
 * three more: one by a timer, one by a message, and one by the refund of a refused message.
 */
@SuppressWarnings("unchecked") // The generated classes are known only at run time.
public final class Handlers {
    /** The handlers of the host whose state machine the thread is running. */
    static final ThreadLocal<Handlers> CURRENT = new ThreadLocal<>();

    static final List<String> ENTITIES = List.of("a", "b", "c", "d", "e", "f");

    /** The number of rows that one call causes. Their keys are consecutive, and the first is a multiple of this number. */
    static final int EFFECTS = 4;

    private static final long REFUSE = -1;

    public interface Write<S, R> extends Command<S, R> {
        @Override
        default R run(Entity<S> entity) {
            return (R) CURRENT.get().write(this, (Entity<Object>) entity);
        }
    }

    /** Reads the state and all rows, and returns the rows' keys. */
    public interface Read<S> extends Query<S, List<Long>> {
        @Override
        default List<Long> run(EntityView<S> entity) {
            return CURRENT.get().read((EntityView<Object>) entity);
        }
    }

    private final DataModel model;
    private final Release release;
    private final RandomVersion version;
    private final boolean mustBeRefused;

    Handlers(DataModel model, Release release, boolean mustBeRefused) {
        this.model = model;
        this.release = release;
        this.mustBeRefused = mustBeRefused;
        version = release.version;
    }

    private Object write(Object command, Entity<Object> entity) {
        model.require(!mustBeRefused, Promise.REFUSAL, release, "has run a command");
        long effect = model.check(version, Role.COMMAND, command, true).effect();
        if (effect == REFUSE) {
            throw new Refusal("refused", "this message causes a refund");
        }
        String key = entity.key();
        if (entity.exists()) {
            model.check(version, Role.STATE, entity.state(), true);
        }
        entity.set(model.createRecord(version, Role.STATE, key, 0));
        model.require(entity.table(release.table).get(effect).isEmpty(), Promise.EXACTLY_ONCE, effect, "ran twice");
        entity.table(release.table).put(effect, model.createRecord(version, Role.ROW, key, 0));
        if (effect % EFFECTS == 0) {
            String other = ENTITIES.get((ENTITIES.indexOf(key) + 1) % ENTITIES.size());
            entity.schedule("t" + effect, entity.now().plusSeconds(effect % 7), command(key, effect + 1));
            entity.send(release.type, other, command(other, effect + 2));
            entity.send(release.type, other, command(other, REFUSE), command(key, effect + 3));
        }
        return model.createRecord(version, Role.RESULT, key, 0);
    }

    private Command<Object, ?> command(String entity, long effect) {
        return (Command<Object, ?>) model.createRecord(version, Role.COMMAND, entity, effect);
    }

    private List<Long> read(EntityView<Object> entity) {
        if (!entity.exists()) {
            return List.of();
        }
        model.require(!mustBeRefused, Promise.REFUSAL, release, "has run a query");
        model.check(version, Role.STATE, entity.state(), true);
        var rows = entity.table(release.table).first(1000);
        rows.values().forEach(row -> model.check(version, Role.ROW, row, true));
        return rows.keys();
    }
}
