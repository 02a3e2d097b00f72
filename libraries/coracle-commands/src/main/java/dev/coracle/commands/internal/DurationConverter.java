package dev.coracle.commands.internal;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A picocli converter that parses durations such as {@code 250ms}, {@code 1.5s}, {@code 1h30m}, {@code 2d} or
 * {@code PT5S}. A number without a unit means seconds.
 */
public final class DurationConverter implements ITypeConverter<Duration> {
    private static final String NUMBER = "\\+?[0-9]{1,19}(?:\\.[0-9]{1,9})?";
    private static final Pattern PART = Pattern.compile("\\G(" + NUMBER + ") ?(ms|s|min|m|h|d) ?");

    /**
     * A converter for durations that may be hours long. It refuses a number without a unit, other than 0, because a user
     * who writes {@code 24} does not mean seconds.
     */
    public static final class WithUnit implements ITypeConverter<Duration> {
        /** Creates the converter. Picocli calls this constructor. */
        public WithUnit() {}

        @Override
        public Duration convert(String text) {
            Duration duration = new DurationConverter().convert(text);
            if (text.matches(NUMBER) && !duration.isZero()) {
                throw new TypeConversionException('"' + text + "\" must have a unit, as in 90s, 30m or 24h");
            }
            return duration;
        }
    }

    /** Creates the converter. Picocli calls this constructor. */
    public DurationConverter() {}

    @Override
    public Duration convert(String text) {
        try {
            String withUnit = text.matches(NUMBER) ? text + "s" : text;
            BigDecimal nanos = BigDecimal.ZERO;
            for (Matcher part = PART.matcher(withUnit); part.find(); ) {
                BigDecimal unitNanos =
                        BigDecimal.valueOf(unit(part.group(2)).getDuration().toNanos());
                nanos = nanos.add(new BigDecimal(part.group(1)).multiply(unitNanos));
                if (part.end() == withUnit.length()) {
                    return Duration.ofNanos(nanos.toBigInteger().longValueExact());
                }
            }
            // Callers convert the duration to nanoseconds, so check here that it fits in a long.
            return Duration.ofNanos(Duration.parse(text).toNanos());
        } catch (DateTimeParseException e) {
            throw new TypeConversionException('"' + text + "\" must be a duration such as 250ms, 5s, 2m or 1h");
        } catch (ArithmeticException e) {
            throw new TypeConversionException('"' + text + "\" must be shorter than 292 years");
        }
    }

    private static ChronoUnit unit(String name) {
        return switch (name) {
            case "ms" -> ChronoUnit.MILLIS;
            case "s" -> ChronoUnit.SECONDS;
            case "h" -> ChronoUnit.HOURS;
            case "d" -> ChronoUnit.DAYS;
            default -> ChronoUnit.MINUTES;
        };
    }
}
