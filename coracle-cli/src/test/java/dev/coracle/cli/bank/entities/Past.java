package dev.coracle.cli.bank.entities;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** All that a shard has done up to some point, with the models of its entities. Restores make the pasts a tree. Guarded by the {@link Audit}. */
final class Past {
    record Sent(Mail mail) {}

    record Received(Mail mail) {}

    final Past before;

    /** The last {@link Run}, {@link Sent} or {@link Received}. */
    final Object fact;

    final int length;
    private final Map<String, Model> models;
    private final Map<Object, Past> continuations = new HashMap<>();

    Past() {
        this(null, null, Map.of());
    }

    private Past(Past before, Object fact, Map<String, Model> models) {
        this.before = before;
        this.fact = fact;
        this.models = models;
        length = before == null ? 0 : before.length + 1;
    }

    /** Only the first replica that gets here changes the entity's model. */
    Past then(Object next, String key, Consumer<Model> change) {
        return continuations.computeIfAbsent(next, absent -> {
            Map<String, Model> changed = new HashMap<>(models);
            changed.put(key, of(key).copy());
            change.accept(changed.get(key));
            return new Past(this, next, changed);
        });
    }

    Model of(String key) {
        return Objects.requireNonNullElseGet(models.get(key), Model::new);
    }

    /** This past and those before it, the latest first. */
    Stream<Past> chain() {
        return Stream.iterate(this, Objects::nonNull, past -> past.before);
    }

    <T> Stream<T> facts(Class<T> type) {
        return chain().map(past -> past.fact).filter(type::isInstance).map(type::cast);
    }

    Stream<Mail> sent() {
        return facts(Sent.class).map(Sent::mail);
    }

    Stream<Mail> received() {
        return facts(Received.class).map(Received::mail);
    }
}
