package dev.coracle.server.internal.settings;

import dev.coracle.Member;
import dev.coracle.server.internal.base.NetworkAddressParser;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses the option that lists a cluster's initial members. The option's value is either a comma-separated list of
 * {@code ID=HOST:PORT} items, or the path of a TOML file that {@link ClusterConfigParser} reads.
 */
public final class InitialMembersParser {
    /**
     * Matches an option value that looks like a member list rather than a file name: it contains an equals sign, or
     * ends with a port. The value is still treated as a file name if such a file exists.
     */
    private static final Pattern LIST = Pattern.compile(".*=.*|.*:[0-9]+");

    private static final Pattern MEMBER = Pattern.compile("([1-9][0-9]{0,17})=(.*)");

    private InitialMembersParser() {}

    public static List<Member> read(String option, String listOrFile) throws ConfigException {
        if (!LIST.matcher(listOrFile).matches() || new File(listOrFile).exists()) {
            return ClusterConfigParser.read(Path.of(listOrFile));
        }
        return Stream.of(listOrFile.split(","))
                .map(item -> member(option, item.strip()))
                .toList();
    }

    private static Member member(String option, String item) {
        Matcher member = MEMBER.matcher(item);
        if (!member.matches()) {
            throw new IllegalArgumentException(option + ": \"" + item
                    + "\" must be ID=HOST:PORT with an id from 1, as in 1=a:7000,2=b:7000,3=c:7000");
        }
        return Member.voter(
                Long.parseLong(member.group(1)),
                NetworkAddressParser.parse(option, member.group(2)).toString());
    }
}
