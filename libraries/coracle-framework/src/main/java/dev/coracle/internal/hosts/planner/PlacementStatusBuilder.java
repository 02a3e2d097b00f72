package dev.coracle.internal.hosts.planner;

import dev.coracle.PlacementDetails;
import dev.coracle.PlacementStatus;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand.Rearrange;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails;
import dev.coracle.node.text.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Builds the report that shows operators which hosts run each group. It combines the catalogue, the information that
 * the hosts have reported, and the planned replica moves.
 */
public record PlacementStatusBuilder(
        GroupCatalogueState state, HostZonesAndCapacities survey, PlacementPlan plan, boolean removesLostHosts) {
    /**
     * Returns the placement status.
     *
     * @param doubts additional reasons why groups are not placed as intended, which are listed before the reasons that
     *     this class finds
     */
    public PlacementStatus status(List<String> doubts, Function<GroupMetadata, Duration> ageOfMove) {
        FailedReplicaMoveIndex failures = new FailedReplicaMoveIndex(survey);
        return new PlacementStatus(
                state.paused(),
                survey.members().stream().map(id -> host(id, failures)).toList(),
                state.groups().values().stream().map(this::group).toList(),
                state.groups().values().stream()
                        .filter(group ->
                                group.target() != 0 || !group.hosts(true).isEmpty())
                        .map(group -> new PlacementStatus.Move(group.name(), group.hosts(true), group.target()))
                        .toList(),
                planned(),
                Stream.concat(doubts.stream(), obstacles().stream()).toList(),
                details(ageOfMove, failures));
    }

    private PlacementDetails details(Function<GroupMetadata, Duration> ageOfMove, FailedReplicaMoveIndex failures) {
        Map<Long, PlacementDetails.Room> rooms = new HashMap<>();
        survey.profiles()
                .forEach((id, profile) -> rooms.put(id, profile.figures().room()));
        rooms.values().removeIf(HostResourceReport.UNKNOWN.room()::equals);
        Map<String, PlacementDetails.Size> sizes = new HashMap<>();
        Map<String, PlacementDetails.Progress> progress = new HashMap<>();
        for (GroupMetadata group : state.groups().values()) {
            survey.reportedSize(group).ifPresent(size -> sizes.put(group.name(), size));
            if (group.target() != 0) {
                progress.put(
                        group.name(),
                        new SerializablePlacementDetails.MoveProgress(
                                receivedBytes(group), ageOfMove.apply(group), lastFailure(group, failures.of(group))));
            }
        }
        ZoneFailureRiskAnalyzer zones = new ZoneFailureRiskAnalyzer(state, survey);
        return new SerializablePlacementDetails(rooms, sizes, progress, zones.atRisk(), zones.warnings());
    }

    private long receivedBytes(GroupMetadata group) {
        HostResourceReport.Arrival arrival = survey.arrivalOf(group);
        if (arrival == null) {
            return survey.figuresOf(group.target()).sizes().containsKey(group.id())
                    ? survey.sizeOf(group).bytes()
                    : 0;
        }
        return arrival.bytes();
    }

    private String lastFailure(GroupMetadata group, List<FailedReplicaMove> earlier) {
        String trouble = survey.troubleOfMove(group);
        HostResourceReport.Arrival arrival = survey.arrivalOf(group);
        if (trouble != null) {
            return trouble;
        } else if (arrival != null && !arrival.failure().isEmpty()) {
            return arrival.failure();
        }
        return earlier.stream()
                .reduce((first, second) -> second)
                .map(last -> "an earlier move to " + MemberIds.hostNameOf(last.host()) + " was rolled back: "
                        + last.reason())
                .orElse("");
    }

    private boolean waitsForPause(GroupMetadata group) {
        return state.paused() && !survey.missesCopy(group, state.hosts());
    }

    /** Returns the reasons why groups are not placed as they should be, one sentence each. */
    public List<String> obstacles() {
        List<String> obstacles = new ArrayList<>();
        long waiting = planned().stream()
                .filter(move -> waitsForPause(state.require(move.group())))
                .count();
        if (waiting > 0) {
            obstacles.add("moves are paused, and " + waiting + " groups are waiting; run `cluster resume-moves`");
        }
        for (GroupMetadata group : state.groups().values()) {
            String trouble = survey.troubleOfMove(group);
            if (group.assignment() != null && group.hosts().stream().noneMatch(survey::answers)) {
                obstacles.add("no host of \"" + group.name() + "\" answers; they are " + group.hosts()
                        + (group.hosts().stream().anyMatch(survey.members()::contains)
                                ? ". Start them"
                                : ", and were removed. Only a backup has its state"));
            } else if (trouble != null) {
                obstacles.add("the move of \"" + group.name() + "\" will be rolled back "
                        + (waitsForPause(group)
                                ? "after the pause unless this is resolved: "
                                : "unless this is resolved soon: ")
                        + trouble);
            }
        }
        List<Long> silent =
                state.hosts().stream().filter(host -> !survey.answers(host)).toList();
        for (long host : survey.members()) {
            if (!silent.isEmpty()
                    && !state.hosts().contains(host)
                    && survey.figuresOf(host).awaitsVote()) {
                obstacles.add(MemberIds.hostNameOf(host) + " cannot become a voter or receive replicas while the hosts "
                        + silent + " do not answer. Start them, or "
                        + (removesLostHosts
                                ? "wait for their automatic removal"
                                : "run `cluster remove ID --lost` for each"));
            }
        }
        state.deletions().pending().forEach((name, deletion) -> {
            if (deletion.awaited().stream().noneMatch(survey::answers)) {
                obstacles.add(deletion.describe());
            }
        });
        obstacles.addAll(plan.obstacles());
        return obstacles;
    }

    private PlacementStatus.Host host(long id, FailedReplicaMoveIndex failures) {
        HostPlacementInfo profile = survey.profiles().get(id);
        String problem = profile == null ? Reason.HOST_SILENT.words() : profile.shortage();
        if (problem.isEmpty() && !state.hosts().contains(id)) {
            problem = "it does not vote";
        } else if (problem.isEmpty() && state.groups().census().replicasOn(id) >= GroupCatalogueState.MAX_REPLICAS) {
            problem = "it runs " + GroupCatalogueState.MAX_REPLICAS + " replicas";
        } else if (problem.isEmpty() && failures.barsAll(id)) {
            problem = "a recent move to it has failed";
        }
        return new PlacementStatus.Host(
                id,
                survey.zoneOf(id),
                state.groups().census().replicasOn(id),
                profile == null ? 0 : profile.leading().size(),
                problem);
    }

    private PlacementStatus.Group group(GroupMetadata group) {
        ReplicaAssignment assignment = group.assignment();
        return new PlacementStatus.Group(
                group.name(), assignment == null ? 0 : assignment.replicas(), group.hosts(), survey.leaderOf(group));
    }

    /** Returns the planned replica moves. Steps of the plan that leave a group on the same hosts are omitted. */
    private List<PlacementStatus.Move> planned() {
        return Stream.concat(plan.due().stream(), plan.later().stream())
                .filter(step -> !step.layout().hosts().equals(step.expected().hosts(false)))
                .map(PlacementStatusBuilder::move)
                .toList();
    }

    private static PlacementStatus.Move move(Rearrange.Step step) {
        List<Long> from = new ArrayList<>(step.expected().hosts());
        from.removeAll(step.layout().hosts());
        return new PlacementStatus.Move(
                step.expected().name(), from, step.layout().assignment().target());
    }
}
