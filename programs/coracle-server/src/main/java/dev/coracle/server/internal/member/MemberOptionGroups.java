package dev.coracle.server.internal.member;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Lists the options of a member under headings in the help. Options without a group come last. */
final class MemberOptionGroups {
    private record Group(String heading, String options) {}

    private static final List<Group> GROUPS = List.of(
            new Group("Member", "raft-address advertise-address data-dir web-server config priority"),
            new Group("First start", "founders join learner replaces members dialect"),
            new Group("Safeguards", "cluster-name require-data"),
            new Group("TLS", "tls-file cert key key-password-file cacert cert-roles insecure"),
            new Group(
                    "etcd's API",
                    "listen-client-urls advertise-client-urls client-cacert no-client-cert-auth allow-move-leader"
                            + " watch-progress-notify-interval"),
            new Group("Backups", "backup-every backup-directory backup-keep"),
            new Group("Recovery", "remove-lost-after minimum-members rollback-window skip-entry ignore-cluster"),
            new Group(
                    "Limits and storage",
                    "max-state-bytes max-entry-bytes request-timeout on-disk snapshot-entries catch-up-entries"
                            + " segment-bytes"));

    private MemberOptionGroups() {}

    static void applyTo(CommandSpec command) {
        command.usageMessage().sectionMap().put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, MemberOptionGroups::render);
    }

    private static String render(Help help) {
        List<OptionSpec> remaining = new ArrayList<>(help.commandSpec().options());
        remaining.removeIf(OptionSpec::hidden);
        StringBuilder text = new StringBuilder();
        for (Group group : GROUPS) {
            List<OptionSpec> options = new ArrayList<>();
            for (String name : group.options().split(" ", -1)) {
                OptionSpec option = help.commandSpec().findOption("--" + name);
                if (remaining.remove(option)) {
                    options.add(option);
                }
            }
            text.append(section(help, group.heading(), options));
        }
        return text + section(help, "Other options", remaining);
    }

    private static String section(Help help, String heading, List<OptionSpec> options) {
        Help.Layout layout = help.createDefaultLayout();
        layout.addAllOptions(options, help.parameterLabelRenderer());
        return options.isEmpty() ? "" : help.createHeading("%n%s:%n", heading) + layout;
    }
}
