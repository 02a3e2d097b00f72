package dev.coracle.entities.internal.json;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.Currency;
import java.util.Locale;
import java.util.UUID;

/** Converts the values of the JDK's types to and from text, without loss. */
final class ScalarTextConverter {
    /**
     * The largest decimal exponent allowed when parsing a BigInteger. Without it, a short text such as 1e999999999
     * would expand into a huge number.
     */
    private static final int MAX_EXPONENT = 10_000;

    private ScalarTextConverter() {}

    static String print(Object value) {
        if (value instanceof YearMonth month && month.getYear() > 9999) {
            return "+" + month; // YearMonth.parse requires a sign if the year has more than four digits.
        }
        return value instanceof byte[] bytes ? Base64.getEncoder().encodeToString(bytes) : value.toString();
    }

    /** Parses a value of the type with the given simple name. Throws a {@code RuntimeException} if the text is invalid. */
    static Object parse(String type, String text) {
        return switch (type) {
            case "String" -> text;
            case "byte", "Byte" -> new BigDecimal(text).byteValueExact();
            case "short", "Short" -> new BigDecimal(text).shortValueExact();
            case "int", "Integer" -> new BigDecimal(text).intValueExact();
            case "long", "Long" -> new BigDecimal(text).longValueExact();
            case "BigInteger" -> integer(new BigDecimal(text));
            case "BigDecimal" -> new BigDecimal(text);
            case "float", "Float" -> finiteIfNumeral(Float.valueOf(text), text);
            case "double", "Double" -> finiteIfNumeral(Double.valueOf(text), text);
            case "boolean", "Boolean" ->
                switch (text.toLowerCase(Locale.ROOT)) {
                    case "true", "1" -> true;
                    case "false", "0" -> false;
                    default -> throw new IllegalArgumentException();
                };
            case "char", "Character" -> checked(text.charAt(0), text.length() == 1);
            case "byte[]" -> Base64.getDecoder().decode(text);
            case "UUID" -> checked(UUID.fromString(text), text.length() == 36);
            case "Instant" ->
                text.endsWith("Z")
                        ? Instant.parse(withT(text))
                        : OffsetDateTime.parse(withT(text)).toInstant();
            case "LocalDateTime" -> LocalDateTime.parse(withT(text));
            case "OffsetDateTime" -> OffsetDateTime.parse(withT(text));
            case "ZonedDateTime" -> ZonedDateTime.parse(withT(text));
            case "LocalDate" -> LocalDate.parse(text);
            case "LocalTime" -> LocalTime.parse(text);
            case "OffsetTime" -> OffsetTime.parse(text);
            case "Duration" -> Duration.parse(text);
            case "Period" -> Period.parse(text);
            case "Year" -> Year.of(Integer.parseInt(text));
            case "YearMonth" -> YearMonth.parse(text);
            case "MonthDay" -> MonthDay.parse(text);
            case "ZoneOffset" -> ZoneOffset.of(text);
            case "ZoneId" -> ZoneId.of(text);
            case "Currency" -> Currency.getInstance(text);
            case "URI" -> URI.create(text);
            default -> throw new IllegalArgumentException();
        };
    }

    /** Describes the texts that are valid for a type, for an error message. */
    static String expectation(String type) {
        return switch (type) {
            case "byte", "Byte", "short", "Short", "int", "Integer", "long", "Long", "BigInteger" ->
                "a whole number in the range of " + type;
            case "float", "Float", "double", "Double", "BigDecimal" ->
                "a number such as 1234.5 in the range of " + type;
            case "boolean", "Boolean" -> "true or false";
            case "byte[]" -> "a string in Base64";
            case "Instant", "OffsetDateTime", "ZonedDateTime" ->
                "a time with its offset, such as \"2030-01-31T12:00:00Z\"";
            case "LocalDateTime" -> "a time without an offset, such as \"2030-01-31T12:00:00\"";
            case "LocalDate" -> "a date such as \"2030-01-31\"";
            case "Duration" -> "a duration such as \"PT1H30M\"";
            default -> "a valid " + type;
        };
    }

    /** Converts an SQL-style date and time to ISO 8601, which separates them with a T. */
    private static String withT(String text) {
        return text.replace(' ', 'T');
    }

    private static BigInteger integer(BigDecimal number) {
        return checked(number, Math.abs((long) number.scale()) <= MAX_EXPONENT).toBigIntegerExact();
    }

    private static Number finiteIfNumeral(Number number, String text) {
        return checked(
                number, Double.isFinite(number.doubleValue()) == Character.isDigit(text.charAt(text.length() - 1)));
    }

    private static <T> T checked(T value, boolean isValid) {
        if (!isValid) {
            throw new IllegalArgumentException();
        }
        return value;
    }
}
