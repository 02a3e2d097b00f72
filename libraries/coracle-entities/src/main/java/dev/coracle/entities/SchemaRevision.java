package dev.coracle.entities;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Numbers the versions of a record or an enum that entities store or send. A class without this annotation has revision 1.
 *
 * <pre>{@code
 * @SchemaRevision(1)
 * record WalletV1(long cents) {}
 *
 * @SchemaRevision(2)
 * record Wallet(BigDecimal euros) {}
 * }</pre>
 *
 * <p>The revision is stored with each value. A value of an earlier revision passes the {@link EntityType#migrate}
 * functions that lead from its revision to the current one. It is refused if a function is missing, and so is a value of
 * a later revision.
 *
 * <p>Increase the number in the release that adds a function, and annotate the function's input with the previous number,
 * even if that is 1. Keep the number when you delete the function, and never reuse it.
 * Earlier functions that create or read the annotated class then work with its new meaning, so
 * {@linkplain EntityType#reviewedMigrations review them}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface SchemaRevision {
    /**
     * Returns the revision of the annotated class.
     *
     * @return a positive number
     */
    int value();
}
