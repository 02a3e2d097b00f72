package dev.coracle.commands.internal;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A picocli converter that parses sizes such as {@code 4096}, {@code 64KiB}, {@code 256MiB} or {@code 1.5GiB} into
 * bytes. All units are binary, as in Spring Boot's properties: {@code 256M}, {@code 256Mi} and {@code 256MB} all mean
 * 256 MiB.
 */
public final class SizeConverter implements ITypeConverter<Long> {
    /**
     * The syntax of a size argument, such as {@code 4096} or {@code 1.5GiB}. A decimal fraction is allowed only with a
     * unit. The pattern accepts negative and very large numbers, which are left to the caller to reject.
     */
    private static final Pattern SIZE =
            Pattern.compile("([+-]?[0-9]{1,30}(?:\\.[0-9]{1,9}(?= ?[KMGT]))?)(?: ?B| ?([KMGT])I?B?)?");

    /**
     * A picocli converter that parses sizes like {@link SizeConverter}, for options of type {@code int}. It rejects
     * sizes of 2 GiB or more.
     */
    public static final class ToInt implements ITypeConverter<Integer> {
        /** Creates the converter. Picocli calls this constructor. */
        public ToInt() {}

        @Override
        public Integer convert(String text) {
            long bytes = new SizeConverter().convert(text);
            if (bytes != (int) bytes) {
                throw new TypeConversionException('"' + text + "\" must be less than 2GiB");
            }
            return (int) bytes;
        }
    }

    /** Creates the converter. Picocli calls this constructor. */
    public SizeConverter() {}

    @Override
    public Long convert(String text) {
        Matcher size = SIZE.matcher(text.toUpperCase(Locale.ROOT));
        if (!size.matches()) {
            throw new TypeConversionException('"' + text + "\" must be a size such as 4096, 64KiB, 256MiB or 2GiB");
        }
        long unit = size.group(2) == null ? 1 : 1024L << (10 * "KMGT".indexOf(size.group(2)));
        try {
            return new BigDecimal(size.group(1))
                    .multiply(BigDecimal.valueOf(unit))
                    .toBigInteger()
                    .longValueExact();
        } catch (ArithmeticException e) {
            throw new TypeConversionException('"' + text + "\" must be less than 2^63 bytes");
        }
    }
}
