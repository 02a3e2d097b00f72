package dev.coracle.commands;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Reads sizes such as {@code 4096}, {@code 64KiB}, {@code 256MiB} or {@code 1.5GiB} as bytes. {@code 256M}, {@code 256Mi} and
 * {@code 256MB} also mean 256 MiB, so that a size in Spring Boot's properties is the same size here.
 */
public final class SizeConverter implements ITypeConverter<Long> {
    /** A fraction needs a unit. The range, and so the sign, is checked by whoever takes the size. */
    private static final Pattern SIZE =
            Pattern.compile("([+-]?[0-9]{1,30}(?:\\.[0-9]{1,9}(?= ?[KMGT]))?)(?: ?B| ?([KMGT])I?B?)?");

    /** The same for an option of the type {@code int}. */
    public static final class ToInt implements ITypeConverter<Integer> {
        /** Called by picocli. */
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

    /** Called by picocli. */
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
