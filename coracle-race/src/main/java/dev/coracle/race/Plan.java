package dev.coracle.race;

import java.util.ArrayList;
import java.util.List;

/**
 * What a race measures, and how often.
 *
 * @param contestants who takes part, in this order
 * @param callers where the callers are, each place measured for itself
 * @param requests what they ask for, each measured for itself
 * @param loads how many requests they make, each measured for itself
 * @param size the bytes of a request
 * @param seconds how long one measurement takes
 * @param warm the requests before the first measurement, at least
 * @param warmSeconds after how many seconds of load all cells are measured, ascending
 * @param rounds how often each contestant is started
 * @param turns how often each cell is measured in a round
 * @param mode how the contestants share the machine, and what is measured
 * @param processes whether each node, and the client, has a process of its own
 * @param aeronIdle what idle threads of Aeron do
 */
public record Plan(
        List<Contestant> contestants,
        List<Callers> callers,
        List<Request> requests,
        List<Load> loads,
        int size,
        int seconds,
        int warm,
        List<Integer> warmSeconds,
        int rounds,
        int turns,
        Mode mode,
        boolean processes,
        AeronIdle aeronIdle) {
    /** How the contestants share the machine, and what is measured. */
    enum Mode {
        /** Rates, and a contestant ends before the next one starts. */
        ONE_BY_ONE,
        /** Rates, and all contestants of a round live until it ends, stopped while it is another's turn. */
        SIDE_BY_SIDE,
        /** The time without a leader. */
        FAILOVER
    }

    /** One turn of Coracle in one process, with commands at the leader. */
    public static Plan atLeader(Load load, int size) {
        return new Plan(
                List.of(Contestant.CORACLE),
                List.of(Callers.LEADER),
                List.of(Request.WRITE),
                List.of(load),
                size,
                1,
                0,
                List.of(),
                1,
                1,
                Mode.ONE_BY_ONE,
                false,
                AeronIdle.YIELD);
    }

    /** The timeouts that the nodes need for this mode. */
    Timeouts timeouts() {
        return switch (mode) {
            case ONE_BY_ONE -> Timeouts.USUAL;
            case SIDE_BY_SIDE -> Timeouts.LONG;
            case FAILOVER -> Timeouts.EQUAL;
        };
    }

    /** All that was asked for, whether it exists or not. Cells that are compared with each other are neighbours. */
    List<Cell> cells() {
        List<Cell> cells = new ArrayList<>();
        for (int after : warmSeconds) {
            for (Load load : loads) {
                for (Request request : requests) {
                    for (Contestant contestant : contestants) {
                        callers.forEach(place -> cells.add(new Cell(after, load, request, contestant, place)));
                    }
                }
            }
        }
        return cells;
    }

    /** The cells of a contestant that exist. */
    List<Cell> cellsOf(Contestant contestant) {
        return cells().stream()
                .filter(cell -> cell.contestant() == contestant && cell.exists())
                .toList();
    }

    /** The groups of contestants that live at the same time. Those without a cell are in none. */
    List<List<Contestant>> heats() {
        List<Contestant> starting = contestants.stream()
                .filter(contestant -> !cellsOf(contestant).isEmpty())
                .toList();
        return mode == Mode.SIDE_BY_SIDE
                ? List.of(starting)
                : starting.stream().map(List::of).toList();
    }

    /**
     * The cells that are measured after so many seconds of load, in the order of one turn. Side by side, every second turn
     * goes backwards, so that no cell of a pair is always the later one.
     *
     * @param turn counted through all rounds, from 0 on
     */
    List<Cell> order(int afterSeconds, int turn) {
        boolean backwards = mode == Mode.SIDE_BY_SIDE && turn % 2 == 1;
        List<Cell> order = new ArrayList<>();
        for (Cell cell : cells()) {
            if (cell.afterSeconds() == afterSeconds && cell.exists()) {
                order.add(backwards ? 0 : order.size(), cell);
            }
        }
        return order;
    }
}
