package dev.coracle.race;

/** What the race tells a {@link Trial} to do, as one line of its standard input. Each is answered with one line. */
sealed interface Order {
    /** In place of the number of a node: the client. */
    int CLIENT = -1;

    /** In place of the number of a node: all nodes in turn. Only where one process has them all. */
    int ALL_NODES = -2;

    /** The line that {@link #parse} reads. */
    String toLine();

    /** The order of a line. */
    static Order parse(String line) {
        String[] fields = line.split(" ", -1);
        return switch (fields[0]) {
            case "leads" -> new Leads(Integer.parseInt(fields[1]));
            case "call" ->
                new Call(
                        Integer.parseInt(fields[1]),
                        Request.valueOf(fields[2]),
                        new Load(Load.Arrival.valueOf(fields[3]), Integer.parseInt(fields[4])),
                        Long.parseLong(fields[5]));
            case "kill" -> new Kill(Integer.parseInt(fields[1]), Long.parseLong(fields[2]));
            default -> throw new IllegalArgumentException("No order: " + line);
        };
    }

    /** Tell whether a node of this process leads. */
    record Leads(int node) implements Order {
        @Override
        public String toLine() {
            return "leads " + node;
        }
    }

    /** Put a load on a node of this process or on the client, and answer with the {@link Sample}. */
    record Call(int target, Request request, Load load, long millis) implements Order {
        @Override
        public String toLine() {
            return "call " + target + " " + request.name() + " "
                    + load.arrival().name() + " " + load.amount() + " " + millis;
        }
    }

    /** Kill the leader's process, and answer with the nanoseconds until a node or the client acknowledges a write. */
    record Kill(int target, long leaderPid) implements Order {
        @Override
        public String toLine() {
            return "kill " + target + " " + leaderPid;
        }
    }
}
