package dev.coracle.internal.hosts.admin;

import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.CatalogueCommand;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupNames;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.hosts.planner.Survey;
import dev.coracle.internal.hosts.root.CatalogueEditor;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Deletes groups. Their hosts do the rest when they follow the catalogue. */
public final class GroupDeleter {
    private final CatalogueEditor editor;

    GroupDeleter(CatalogueEditor editor) {
        this.editor = editor;
    }

    /** Replies whether there was such a group or set, once the hosts that answer have stopped enough of its replicas. */
    public void delete(String name, long deadlineNanos, Reply<Boolean> reply) {
        Request request = new Request(name, deadlineNanos, editor.bounded(deadlineNanos, reply));
        editor.change(
                deadlineNanos,
                request::decide,
                Replies.onDone(
                        request.reply,
                        state -> request.awaitStops(editor.timing().tickNanos() / 50)));
    }

    private final class Request {
        private final String name;
        private final long patienceNanos;
        private final Reply<Boolean> reply;

        /** That of the group which was found first; 0 until then. A successor is not meant. */
        private long id;

        private List<Long> silent = List.of();

        Request(String name, long deadlineNanos, Reply<Boolean> reply) {
            this.name = name;
            this.reply = reply;
            patienceNanos = deadlineNanos - (deadlineNanos - editor.timing().nanoTime()) / 10;
        }

        @Nullable
        CatalogueCommand decide(CatalogueState state, Survey answers) {
            if (GroupNames.isGroup(name) && !GroupNames.setOf(name).equals(name)) {
                throw new IllegalArgumentException(
                        "name: \"" + name + "\" is a shard, and only its whole set can be deleted");
            }
            silent = answers.silent();
            GroupRow first = state.first(GroupNames.require("name", name));
            if (first == null || (id != 0 && first.id() != id)) {
                return null;
            }
            Set<Long> declarers = answers.declarers(name).keySet();
            if (!declarers.isEmpty()) {
                throw new IllegalArgumentException("\"" + name + "\" is declared by the hosts " + declarers
                        + ". Take it out of their builders and restart them, and then delete it");
            }
            if (!first.created() && !silent.isEmpty()) {
                throw new IllegalArgumentException("\"" + name + "\" was declared, and the hosts " + silent
                        + " do not tell whether they still declare it. Start, upgrade or remove them");
            }
            id = first.id();
            return new CatalogueCommand.Delete(name, id, first.created());
        }

        /** Does not wait for silent hosts: a group without a majority must be deleted too. */
        void awaitStops(long delayNanos) {
            List<Long> awaited = editor.state().deletions().awaited(name);
            if (silent.containsAll(awaited)) {
                reply.done(id != 0);
            } else if (editor.timing().nanoTime() - patienceNanos >= 0) {
                reply.failed(
                        Replies.failure(
                                Failure.Kind.TIMED_OUT,
                                "the deletion is recorded, but the hosts " + awaited
                                        + " have not stopped their replicas yet; a state machine may hang. Repeat the request"));
            } else {
                editor.schedule(
                        () -> awaitStops(
                                Math.min(2 * delayNanos, editor.timing().tickNanos())),
                        delayNanos);
            }
        }
    }
}
