package dev.coracle.internal.assembly.member;

import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.records.ClientSchema;
import dev.coracle.internal.foundation.records.RecordCodecScope;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.records.VersionedByOwner;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MemberSchema;
import dev.coracle.internal.requests.retry.CommandSchemaGate;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Transport;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Wires the parts of a member that compare the schemas of {@code Codec.records} with those of other processes. */
final class SchemaComponents {
    final MemberSchema member;
    final CommandSchemaGate gate;

    /** Observes the application's code outside of snapshots. */
    final RecordCodecScope.Listener storedRecords;

    private final ProcessWideServices context;
    private final MemberResources resources;

    /** False for Coracle's own state machines, and for clusters whose other members may not run Coracle. */
    private final boolean exchanges;

    private volatile @Nullable LeaderSchemaCheck leaderCheck;

    SchemaComponents(
            MemberConfiguration<?, ?, ?> settings,
            MemberResources resources,
            DeferredRaftNodeReference node,
            ProcessWideServices context,
            Supplier<Membership> membership) {
        this.context = context;
        this.resources = resources;
        member = new MemberSchema(
                context.storage().schemaFile(),
                settings.commands,
                settings.machine.getClass().getClassLoader());
        boolean isApplication =
                !settings.isHost() && !settings.isStore() && !VersionedByOwner.isTypeOf(settings.commands);
        storedRecords = isApplication ? member::onStoredUse : RecordCodecScope.Listener.NONE;
        exchanges = isApplication && context.identity().dialect() == Dialect.NATIVE;
        gate = new CommandSchemaGate(
                settings.commands,
                served().declared(),
                this::acceptedByGate,
                node,
                membership,
                context.contacts(),
                context.caller(),
                resources.timer,
                resources.timing);
    }

    private Set<String> acceptedByGate() {
        LeaderSchemaCheck check = leaderCheck;
        return SchemaChanges.union(
                member.file().accepted(),
                check == null || check.isNew() ? Set.of(CommandSchemaGate.CHECKS_ITSELF) : Set.of());
    }

    /** Returns the schema for clients, new members and backups. */
    WriterSchema served() {
        return exchanges ? member.file().served() : WriterSchema.UNKNOWN;
    }

    /** Starts the exchange of schemas, and returns the receiver of the node's messages. */
    Transport.Inbound start(RaftNode node) {
        int bootstrapEntries = context.protocol().bootstrapEntries();
        BooleanSupplier hasData = () -> node.view().commit() > bootstrapEntries;
        if (node.view().applied() == 0 && !hasData.getAsBoolean()) {
            // The member has no data, so it is about to observe all commands.
            member.file().update(schema -> schema.withComplete(true));
        }
        if (!exchanges) {
            return node.inbound();
        }
        LeaderSchemaCheck check = new LeaderSchemaCheck(node, hasData, member, gate, context, resources);
        leaderCheck = check;
        gate.start();
        return check;
    }

    /** Returns the schema with which this member's queries are compared, like those of a client. */
    ClientSchema forQueries() {
        return new ClientSchema(served().declared().forClients(), member.file().accepted());
    }

    /** Returns why this member declines its leader's data, if it does. */
    List<String> warnings() {
        LeaderSchemaCheck check = leaderCheck;
        String declined = check == null ? null : check.declined();
        return declined == null ? List.of() : List.of(declined);
    }

    /** Returns why this member must not forward a command to its leader, or null if it may. */
    @Nullable
    String forwardingRefusal() {
        LeaderSchemaCheck check = leaderCheck;
        return check == null ? null : check.resultRefusal();
    }

    /** Compares a new member's schema with the leader's before it joins, so that a refused one is never added. */
    CompletableFuture<VoidResult> beforeJoin(List<String> addresses) {
        LeaderSchemaCheck check = leaderCheck;
        return check == null ? CompletableFuture.completedFuture(VoidResult.DONE) : check.beforeJoin(addresses);
    }

    /** Called on the worker thread when the member learns of a leader. */
    void onLeader(long leader) {
        member.file().onData();
        gate.introduceTo(leader);
    }
}
