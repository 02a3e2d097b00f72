package dev.coracle.commands;

import dev.coracle.Member;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Determines which groups would lose their majority if a lost host were removed. */
final class QuorumLossAnalyzer {
    private QuorumLossAnalyzer() {}

    /**
     * Returns warnings about the groups that would be left without a responsive majority if the given lost host were
     * removed. Groups that are affected in the same way share one line. The list is empty if no group is affected.
     */
    static List<String> lines(long lost, MergedGroupStatus survey) {
        Set<Long> left = new HashSet<>();
        Set<Long> answering = new HashSet<>();
        for (Member host : survey.hosts()) {
            if (host.id() != lost) {
                left.add(host.id());
                if (survey.answer(host) != null) {
                    answering.add(host.id());
                }
            }
        }
        Map<String, List<String>> harmed = new TreeMap<>();
        survey.voters().forEach((group, voters) -> {
            if (voters.contains(lost) && !haveMajority(answering, voters)) {
                harmed.computeIfAbsent(harm(voters, left), absent -> new ArrayList<>())
                        .add(group);
            }
        });
        return harmed.entrySet().stream()
                .map(harm -> "without " + ClusterStatusFormatter.hostName(lost) + ", these groups " + harm.getKey()
                        + ": " + String.join(", ", harm.getValue()))
                .toList();
    }

    private static String harm(List<Long> voters, Set<Long> left) {
        if (haveMajority(left, voters)) {
            return "stop until another unreachable host returns";
        }
        return voters.stream().anyMatch(left::contains)
                ? "lose their majority permanently, and need `cluster recover-group --all`"
                : "lose their last replica, and need `cluster restore-groups`";
    }

    private static boolean haveMajority(Set<Long> hosts, List<Long> voters) {
        return voters.stream().filter(hosts::contains).count() > voters.size() / 2;
    }
}
