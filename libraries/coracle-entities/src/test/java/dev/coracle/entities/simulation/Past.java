package dev.coracle.entities.simulation;

import dev.coracle.entities.Refusal;
import dev.coracle.entities.internal.format.Letter;
import dev.coracle.entities.internal.format.RequestFailureReason;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** All that a shard has done up to some point, with the models of its entities. Restores make the pasts a tree. Guarded by the {@link Audit}. */
final class Past {
    record Sent(Mail mail) {}

    /** @param code the reason of a refund, unless an operator has caused it; otherwise empty */
    record Received(Mail mail, String code) {
        static Received of(Letter letter) {
            RequestFailureReason reason = letter.reason();
            return new Received(
                    Mail.of(letter), reason == null || reason.text().contains("discarded") ? "" : reason.code());
        }

        /** Whether the framework has returned a message because there were no cards. */
        boolean isReturnOfCards() {
            return Account.isCard(mail.from())
                    && (code.equals(Refusal.SHARDS_DELETED) || (code.equals(Refusal.UNDELIVERED) && !mail.mayBounce()));
        }
    }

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
