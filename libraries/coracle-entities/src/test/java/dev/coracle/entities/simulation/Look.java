package dev.coracle.entities.simulation;

import dev.coracle.entities.EntityView;
import dev.coracle.entities.Page;
import dev.coracle.entities.Query;
import dev.coracle.entities.Refusal;
import dev.coracle.entities.Table;
import java.util.SplittableRandom;

/** Reads the state and a range of the notes, which the seed chooses. */
record Look(long seed) implements Account.Request, Query<Account, String> {
    static final int NOTES = 6;

    private record Range(
            String low, boolean hasLow, String high, boolean hasHigh, boolean ascends, int limit, String single) {}

    private Range range() {
        SplittableRandom random = new SplittableRandom(seed);
        return new Range(
                "n" + random.nextInt(3),
                random.nextBoolean(),
                "n" + random.nextInt(3, NOTES),
                random.nextBoolean(),
                random.nextBoolean(),
                random.nextInt(1, NOTES),
                "n" + random.nextInt(NOTES));
    }

    @Override
    public String run(EntityView<Account> account) {
        if (!account.exists()) {
            return Refusal.NOT_FOUND;
        }
        Range range = range();
        Table.View<String, Long> rows = account.table(Account.NOTES);
        rows = range.hasLow ? rows.from(range.low) : rows.after(range.low);
        rows = range.hasHigh ? rows.upTo(range.high) : rows.before(range.high);
        return account.state() + " " + rows.get(range.single).orElse(null) + " "
                + (range.ascends ? rows.first(range.limit) : rows.last(range.limit));
    }

    String expectedOf(Model model) {
        if (model.state == null) {
            return Refusal.NOT_FOUND;
        }
        Range range = range();
        var rows = model.notes.subMap(range.low, range.hasLow, range.high, range.hasHigh);
        var entries = (range.ascends ? rows : rows.descendingMap())
                .entrySet().stream()
                        .limit(range.limit)
                        .map(row -> new Page.Entry<>(row.getKey(), row.getValue()))
                        .toList();
        return model.state + " " + rows.get(range.single) + " " + new Page<>(entries, rows.size() > range.limit);
    }
}
