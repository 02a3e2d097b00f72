package dev.coracle.internal.requests.route;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.requests.route.UnansweredCallPolicy.Contact;
import dev.coracle.internal.requests.route.UnansweredCallPolicy.Request;
import dev.coracle.internal.requests.route.UnansweredCallPolicy.Verdict;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvSource;

class UnansweredCallPolicyTest {
    /** Each cell has the verdicts without and with another known leader. L repeats only a query that may be lost once more. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    # request   | LEADS | DEPOSED | RELAYS | SILENT | LONG_SILENT | BROKEN
                    ONCE        | WW    | WW      | WW     | WW     | WW          | GG
                    IDEMPOTENT  | WR    | WR      | WR     | WR     | RR          | RR
                    QUERY       | WW    | WR      | WL     | WL     | LL          | LL
                    SLOW_QUERY  | WW    | WW      | WW     | WG     | WG          | GG
                    """)
    void waitsRepeatsOrGivesUp(ArgumentsAccessor row) {
        Request request = row.get(0, Request.class);
        int column = 0;
        for (Contact contact : Contact.values()) {
            assertThat(verdict(request, contact, false) + verdict(request, contact, true))
                    .as("%s", contact)
                    .isEqualTo(row.getString(++column));
        }
    }

    private static String verdict(Request request, Contact contact, boolean replaced) {
        Verdict first = UnansweredCallPolicy.decide(request, contact, replaced, true);
        Verdict last = UnansweredCallPolicy.decide(request, contact, replaced, false);
        if (first == Verdict.REPEAT && last == Verdict.GIVE_UP) {
            return "L";
        }
        assertThat(last).isEqualTo(first);
        return first.name().substring(0, 1);
    }
}
