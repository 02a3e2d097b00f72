package dev.coracle.internal.requests.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.Codec;
import dev.coracle.EntryInfo;
import dev.coracle.ValueStateMachine;
import dev.coracle.effects.ActiveValueStateMachine;
import dev.coracle.effects.EffectId;
import dev.coracle.effects.Recipient;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.hosts.catalogue.GroupCatalogue;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectEntryApplier;
import dev.coracle.internal.state.effects.EffectLogEntry;
import dev.coracle.internal.state.effects.OutboxQueueId;
import dev.coracle.internal.state.effects.RecipientNameBinding;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader whose catalogue or state machine is behind. It has no node here, so a proposal or a read fails the test. */
class LaggingLeaderTest {
    private static final long CLUSTER = 9;
    private static final Recipient<String> B = new Recipient<>("b", "type", Codec.utf8(), command -> 0, -1);

    private final ActiveValueStateMachine<String, Long, Long> machine =
            new ActiveValueStateMachine<>(0L, Codec.int64(), (value, command, effects) -> {
                effects.send(B, command);
                return new ValueStateMachine.Next<>(value, value);
            });
    private final GroupCatalogue catalogue = new GroupCatalogue();
    private final List<Object> outcomes = new ArrayList<>();
    private EffectEntryApplier<String, Long> rules = newRules();
    private RecipientNameBinding binding;
    private long index;

    private final MessageRecipientLookup withoutMajority = new MessageRecipientLookup() {
        @Override
        public long clusterId() {
            return CLUSTER;
        }

        @Override
        public GroupCatalogueState catalogue() {
            return catalogue.state();
        }

        @Override
        public void catchUp(Reply<CatalogueView> reply) {
            reply.failed(ReplyCallbackFactory.refused("no majority"));
        }

        @Override
        public boolean mayBeDeleted() {
            return true;
        }

        @Override
        public boolean isCreatedAtRunTime(String group, String type) {
            return true;
        }
    };

    @BeforeEach
    void sendToB() {
        catalogue.follow(new ConfState(List.of(1L), List.of(), List.of(), List.of(), false));
        catalogue.apply(new GroupCatalogueCommand.Declare(
                List.of(new GroupDeclaration("b", 0, new ImmutableGroupProperties("type", "", false), 0)), 7));
        binding = new RecipientNameBinding(CLUSTER, catalogue.state().first("b").id(), CLUSTER);
        log(new EffectLogEntry.Begin(1, "a", true, CLUSTER));
        log(new EffectLogEntry.Bind("b", 0, binding));
        rules.run(machine, "first", nextEntry());
        rules.afterEntry(index);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void itDoesNotBindAGroupAgainWhoseMessagesWereReturned(boolean afterSnapshot) throws IOException {
        bind();
        log(new EffectLogEntry.Abandon("b", binding, EffectId.NONE));
        if (afterSnapshot) {
            ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
            rules.pin().writeTo(snapshot);
            rules = newRules();
            rules.restore(new ByteArrayInputStream(snapshot.toByteArray()));
        }

        bind();
        rules.run(machine, "second", nextEntry());
        addresses()
                .update(
                        rules.state()
                                .batchAfter(new OutboxQueueId(OutboxQueueId.Kind.UNRESOLVED, "b"), EffectId.NONE, 1),
                        noted());
        log(new EffectLogEntry.Bind("b", 0, new RecipientNameBinding(CLUSTER, binding.group() + 1, CLUSTER)));
        bind();

        assertThat(outcomes).containsExactly("bound", "no majority", "no majority", "no majority");
    }

    @Test
    void itGivesAReceiptWithoutWaitingForLaterEntries() {
        EffectQueryTask<DeliveryReceipt> task = EffectQueryTask.receiptFor("a", 5, index);

        new EffectQueryTask<>(task.question(), task.name(), task.id(), rules.state()).perform(null, 0, noted());

        assertThat(outcomes).containsExactly(DeliveryReceipt.NONE);
        assertThat(rules.state().ifApplied(index + 1, () -> "too early")).isNull();
    }

    private EffectEntryApplier<String, Long> newRules() {
        EffectEntryApplier<String, Long> fresh =
                new EffectEntryApplier<>(new MemberConfiguration<>(machine, Codec.utf8(), Codec.int64()));
        fresh.onEntry(1);
        return fresh;
    }

    private EntryInfo nextEntry() {
        return EntryInfo.of(++index, Instant.EPOCH);
    }

    private void log(EffectLogEntry entry) {
        rules.apply(nextEntry(), entry.encode(), null);
        rules.afterEntry(index);
    }

    private MessageRecipientIdRecorder addresses() {
        return new MessageRecipientIdRecorder(rules.state(), withoutMajority, null, null, CLUSTER);
    }

    private void bind() {
        addresses().bind("b", 0, noted(), () -> outcomes.add("bound"));
    }

    private Reply<DeliveryReceipt> noted() {
        return ReplyCallbackFactory.of(outcomes::add, failure -> outcomes.add(failure.text()));
    }
}
