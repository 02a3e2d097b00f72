package dev.coracle.commands;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import dev.coracle.node.text.TerminalText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Formats the status of all groups, as collected in a {@link MergedGroupStatus}, as tables or as JSON. */
final class GroupStatusFormatter {
    private static final int WORST = 50;

    private GroupStatusFormatter() {}

    /**
     * Formats the collected status of the groups as human-readable tables, and returns their lines.
     *
     * @param name the group whose replicas to list, or null to list the hosts and the least healthy groups
     */
    static List<String> lines(MergedGroupStatus survey, @Nullable String name) {
        List<String> lines = new ArrayList<>();
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of(
                name == null ? "GROUP" : "HOST",
                "TYPE",
                "STATE",
                "LEADER",
                "TERM",
                "COMMIT",
                "BEHIND",
                "VOTERS",
                "TOLERATES"));
        Set<String> details = new LinkedHashSet<>();
        if (name == null) {
            lines.addAll(hosts(survey));
            lines.add("");
            int count = survey.groups().size();
            lines.add("groups: " + count + (count > WORST ? "; the " + WORST + " worst are" : ""));
            for (GroupStatus group : worst(survey)) {
                rows.add(row(group.name(), group));
                details(group).forEach(text -> details.add(group.name() + ", " + text));
            }
        } else {
            for (MergedGroupStatus.Replica replica : survey.replicas(name)) {
                rows.add(row(String.valueOf(replica.host().id()), replica.status()));
                details(replica.status()).forEach(text -> details.add(replica.says(text)));
            }
        }
        lines.addAll(ClusterStatusFormatter.align(rows));
        for (Collection<String> paragraph : List.of(details, survey.problems())) {
            if (!paragraph.isEmpty()) {
                lines.add("");
                lines.addAll(paragraph);
            }
        }
        return lines.stream().map(TerminalText::escape).toList();
    }

    /** Returns the group's problem and warning messages, which are too long for a table cell. */
    private static Stream<String> details(GroupStatus group) {
        return Stream.of(group.problem().stream(), group.warnings().stream(), Stream.of(group.unreadyReason()))
                .flatMap(texts -> texts)
                .filter(text -> !text.isEmpty());
    }

    private static List<GroupStatus> worst(MergedGroupStatus survey) {
        return new HostStatus(0, survey.hosts(), survey.groups()).worst(WORST);
    }

    private static List<String> hosts(MergedGroupStatus survey) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("HOST", "ADDRESS", "ROLE", "LEADING", "LEADERLESS", "STOPPED", "TOLERATE NO FAILURE"));
        for (Member host : survey.hosts()) {
            HostStatus status = survey.answer(host);
            rows.add(
                    status == null
                            ? cells(
                                    host.id(),
                                    host.address(),
                                    ClusterStatusFormatter.hostRole(host),
                                    "reports no status")
                            : cells(
                                    host.id(),
                                    host.address(),
                                    ClusterStatusFormatter.hostRole(host),
                                    status.leading(),
                                    status.leaderless(),
                                    status.stopped(),
                                    status.toleratingNoFailure()));
        }
        return ClusterStatusFormatter.align(rows);
    }

    private static List<String> row(String title, GroupStatus group) {
        return cells(
                title,
                group.type(),
                word(group.state()),
                group.leader() == 0 ? "none" : String.valueOf(group.leader()),
                group.term(),
                group.commit(),
                Math.max(0, group.commit() - group.applied()),
                group.voters().size(),
                group.toleratedFailures() < 0 ? "-" : String.valueOf(group.toleratedFailures()));
    }

    private static List<String> cells(Object... values) {
        return List.of(values).stream().map(Object::toString).toList();
    }

    /**
     * Formats the collected status of the groups as a JSON object.
     *
     * @param name a group whose individual replicas to include as well, or null
     */
    static String json(MergedGroupStatus survey, @Nullable String name) {
        ObjectNode json = new ObjectMapper().createObjectNode();
        ArrayNode hosts = json.putArray("hosts");
        for (Member host : survey.hosts()) {
            ObjectNode entry = MembershipCommands.describe(host, hosts.addObject());
            HostStatus status = survey.answer(host);
            if (status != null) {
                entry.put("leading", status.leading())
                        .put("leaderless", status.leaderless())
                        .put("stopped", status.stopped())
                        .put("toleratingNoFailure", status.toleratingNoFailure());
            }
        }
        ArrayNode groups = json.put("count", survey.groups().size()).putArray("groups");
        worst(survey).forEach(group -> describe(group, groups.addObject()));
        if (name != null) {
            ArrayNode replicas = json.putArray("replicas");
            for (MergedGroupStatus.Replica replica : survey.replicas(name)) {
                describe(
                        replica.status(),
                        replicas.addObject()
                                .put("host", String.valueOf(replica.host().id())));
            }
        }
        survey.problems().forEach(json.putArray("problems")::add);
        return json.toString();
    }

    private static void describe(GroupStatus group, ObjectNode json) {
        ArrayNode voters = json.put("name", group.name())
                .put("type", group.type())
                .put("state", word(group.state()))
                .put("leader", String.valueOf(group.leader()))
                .put("term", group.term())
                .put("commit", group.commit())
                .put("applied", group.applied())
                .put("toleratedFailures", group.toleratedFailures())
                .putArray("voters");
        group.voters().forEach(voter -> voters.add(voter.toString()));
        group.problem().ifPresent(problem -> json.put("problem", problem));
        group.warnings()
                .forEach(json.put("unreadyReason", group.unreadyReason()).putArray("warnings")::add);
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
