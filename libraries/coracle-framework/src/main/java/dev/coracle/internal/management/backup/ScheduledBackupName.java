package dev.coracle.internal.management.backup;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The name of a scheduled backup. The names in the target are the only persistent state of the schedule.
 *
 * @param time when the backup started, in whole seconds
 * @param sequence orders a cluster's backups independently of clocks
 * @param directories the low 32 bits of the incarnations of the writer and up to two other members. The cluster ID
 *     alone does not prove ownership, because clusters that are bootstrapped from equal member lists have equal IDs.
 */
record ScheduledBackupName(Instant time, long clusterId, long sequence, List<Integer> directories) {
    static final String TEMPORARY_SUFFIX = ".tmp";
    static final int MAX_DIRECTORIES = 3;

    private static final Pattern FORMAT =
            Pattern.compile("coracle-(\\d{8}T\\d{6}Z)-([0-9a-f]{16})-(\\d{6,18})((?:-[0-9a-f]{8}){1,3})\\.backup");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** Returns empty unless a schedule could have written exactly this name. */
    static Optional<ScheduledBackupName> parse(String name) {
        Matcher parts = FORMAT.matcher(name);
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            return Optional.of(new ScheduledBackupName(
                            TIME.parse(parts.group(1), Instant::from),
                            HexFormat.fromHexDigitsToLong(parts.group(2)),
                            Long.parseLong(parts.group(3)),
                            Stream.of(parts.group(4).split("-", -1))
                                    .skip(1)
                                    .map(HexFormat::fromHexDigits)
                                    .toList()))
                    .filter(parsed -> parsed.toString().equals(name));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "coracle-%s-%016x-%06d-%s.backup",
                TIME.format(time),
                clusterId,
                sequence,
                directories.stream().map(HexFormat.of()::toHexDigits).collect(Collectors.joining("-")));
    }
}
