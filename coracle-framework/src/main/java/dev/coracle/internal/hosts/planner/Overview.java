package dev.coracle.internal.hosts.planner;

import dev.coracle.PlacementStatus;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.catalogue.Assignment;
import dev.coracle.internal.catalogue.CatalogueCommand.Rearrange;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.node.text.Phrase;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes the catalogue, the hosts' answers and the plan for operators.
 *
 * @param avoided the hosts that get no replica, because a move to them has failed
 */
public record Overview(CatalogueState state, Survey survey, Set<Long> avoided, Plan plan) {
    /** The status, whose obstacles begin with {@code doubts}. */
    public PlacementStatus status(List<String> doubts) {
        return new PlacementStatus(
                state.paused(),
                survey.members().stream().map(this::host).toList(),
                state.groups().values().stream().map(this::group).toList(),
                state.groups().values().stream()
                        .filter(row -> row.target() != 0 || !row.hosts(true).isEmpty())
                        .map(row -> new PlacementStatus.Move(row.name(), row.hosts(true), row.target()))
                        .toList(),
                planned(),
                Stream.concat(doubts.stream(), obstacles().stream()).toList());
    }

    /** Why groups are not where they should be, a sentence each. */
    public List<String> obstacles() {
        List<String> obstacles = new ArrayList<>();
        int waiting = state.paused() ? planned().size() : 0;
        if (waiting > 0) {
            obstacles.add("moves are paused, and " + waiting + " groups wait for that to end");
        }
        for (GroupRow row : state.groups().values()) {
            String trouble = troubleOfMove(row, survey);
            if (row.assignment() != null && row.hosts().stream().noneMatch(survey::answers)) {
                obstacles.add("no host of \"" + row.name() + "\" answers; they are " + row.hosts()
                        + (row.hosts().stream().anyMatch(survey.members()::contains)
                                ? ". Start them"
                                : ", and were removed. Only a backup has its state"));
            } else if (trouble != null) {
                obstacles.add("the move of \"" + row.name() + "\" is undone "
                        + (state.paused() ? "after the pause unless this ends: " : "unless this ends soon: ")
                        + trouble);
            }
        }
        avoided.stream()
                .sorted()
                .filter(state.hosts()::contains)
                .forEach(host -> obstacles.add("a move to " + Ids.nameOf(host)
                        + " has failed, and is tried again later; see that host's log"));
        state.deletions().pending().forEach((name, deletion) -> {
            if (deletion.awaited().stream().noneMatch(survey::answers)) {
                obstacles.add(deletion.describe());
            }
        });
        obstacles.addAll(plan.obstacles());
        return obstacles;
    }

    /** Why a group's move cannot go on at its target; null if it can, or there is none. */
    public static @Nullable String troubleOfMove(GroupRow row, Survey survey) {
        if (row.target() == 0) {
            return null;
        }
        String refusal = survey.refusal(row.target(), row.traits().type());
        return refusal != null || survey.runs(row.target(), row) ? refusal : "its new replica has stopped";
    }

    private PlacementStatus.Host host(long id) {
        HostProfile profile = survey.profiles().get(id);
        String problem = profile == null ? Phrase.HOST_SILENT.words() : profile.shortage();
        if (problem.isEmpty() && !state.hosts().contains(id)) {
            problem = "it does not vote";
        } else if (problem.isEmpty() && state.groups().census().replicasOn(id) >= CatalogueState.MAX_REPLICAS) {
            problem = "it runs " + CatalogueState.MAX_REPLICAS + " replicas";
        } else if (problem.isEmpty() && avoided.contains(id)) {
            problem = "a recent move to it has failed";
        }
        return new PlacementStatus.Host(
                id,
                survey.zoneOf(id),
                state.groups().census().replicasOn(id),
                profile == null ? 0 : profile.leading().size(),
                problem);
    }

    private PlacementStatus.Group group(GroupRow row) {
        Assignment assignment = row.assignment();
        return new PlacementStatus.Group(
                row.name(), assignment == null ? 0 : assignment.replicas(), row.hosts(), survey.leaderOf(row));
    }

    /** Leaves out the steps that change no hosts. */
    private List<PlacementStatus.Move> planned() {
        return Stream.concat(plan.due().stream(), plan.later().stream())
                .filter(step -> !step.layout().hosts().equals(step.expected().hosts(false)))
                .map(Overview::move)
                .toList();
    }

    private static PlacementStatus.Move move(Rearrange.Step step) {
        List<Long> from = new ArrayList<>(step.expected().hosts());
        from.removeAll(step.layout().hosts());
        return new PlacementStatus.Move(
                step.expected().name(), from, step.layout().assignment().target());
    }
}
