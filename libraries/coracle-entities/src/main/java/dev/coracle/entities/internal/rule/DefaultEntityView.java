package dev.coracle.entities.internal.rule;

import dev.coracle.entities.EntityView;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Table;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.RequestFailureReason;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.schema.TableSchema;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Implements {@link EntityView}. It reads and decodes the entity's state lazily. */
class DefaultEntityView<S> implements EntityView<S> {
    final EntitySchema<S> schema;
    final ShardSchemas schemas;
    final HandlerExecutionScope scope;
    private final ServiceAndTaskHandlerRegistry services;
    private final RowSource rows;
    private final String key;

    private boolean loaded;
    private RowValueFormats.@Nullable State stored;

    DefaultEntityView(
            EntitySchema<S> schema,
            ShardSchemas schemas,
            ServiceAndTaskHandlerRegistry services,
            String key,
            HandlerExecutionScope scope,
            RowSource rows) {
        this.schema = schema;
        this.schemas = schemas;
        this.services = services;
        this.key = key;
        this.scope = scope;
        this.rows = rows;
    }

    @Override
    public final String key() {
        return key;
    }

    @Override
    public final boolean exists() {
        scope.requireInside();
        if (!loaded) {
            setStored(rows.get(RowKeys.state(key), RowValueFormats.STATE));
        }
        return stored != null;
    }

    @Override
    public final S state() {
        byte[] value = existing().value();
        return schema.stateClass()
                .cast(scope.decode(() -> schemas.decodeState(value), "state", key, schemas::onUndecodable));
    }

    @Override
    public <K, V> Table.View<K, V> table(Table<K, V> table) {
        return new EntityTableRangeView<>(place(table));
    }

    @Override
    public final <T> T service(Class<T> type) {
        scope.requireInside();
        if (!services.isReady(type)) {
            throw scope.awaitService(type);
        }
        T service = services.service(type);
        if (service == null) {
            throw scope.fail(
                    RequestFailureReason.Kind.THREW,
                    "service: the leader has no " + type.getName()
                            + "; register one with EntityHost.service or TestEntities.service, or declare it as a bean");
        }
        return service;
    }

    final <K, V> EntityTableRangeView.Place<K, V> place(Table<K, V> table) {
        TableSchema<K, V> listed = schema.listed(table);
        long incarnation = existing().incarnation();
        return new EntityTableRangeView.Place<>(
                listed,
                schemas,
                RowKeys.table(key, incarnation, schemas.recorded().storedName(table.name())),
                key,
                rows,
                scope,
                () -> {
                    if (existing().incarnation() != incarnation) {
                        throw new IllegalStateException(
                                "the entity was deleted since this table was opened; call table again");
                    }
                });
    }

    final RowValueFormats.State existing() {
        if (!exists()) {
            throw new Refusal(
                    Refusal.NOT_FOUND, EntityStringValidator.quoted(key) + " does not exist in " + schema.name());
        }
        return Objects.requireNonNull(stored);
    }

    final void setStored(RowValueFormats.@Nullable State value) {
        stored = value;
        loaded = true;
    }
}
