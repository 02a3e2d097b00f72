package dev.coracle.race;

/**
 * A command that the benchmark sends to a {@link BenchmarkProcessMain} process, as one line on its standard input. The process
 * responds with one line.
 */
sealed interface ChildProcessCommand {
    /**
     * A special value for a command's {@code target}, which sends requests through the remote client instead of
     * directly to a node.
     */
    int CLIENT = -1;

    /**
     * A special value for a command's {@code target}, which sends requests to all nodes round-robin. Valid only if one
     * process runs all nodes.
     */
    int ALL_NODES = -2;

    /** Formats this command as the line that {@link #parse} reads. */
    String toLine();

    /** Parses a command from a line. */
    static ChildProcessCommand parse(String line) {
        String[] fields = line.split(" ", -1);
        return switch (fields[0]) {
            case "leads" -> new Leads(Integer.parseInt(fields[1]));
            case "call" ->
                new Call(
                        Integer.parseInt(fields[1]),
                        BenchmarkRequestType.valueOf(fields[2]),
                        new LoadProfile(LoadProfile.Arrival.valueOf(fields[3]), Integer.parseInt(fields[4])),
                        Long.parseLong(fields[5]));
            case "kill" -> new Kill(Integer.parseInt(fields[1]), Long.parseLong(fields[2]));
            default -> throw new IllegalArgumentException("No order: " + line);
        };
    }

    /** A command that asks whether a node of this process is the leader. */
    record Leads(int node) implements ChildProcessCommand {
        @Override
        public String toLine() {
            return "leads " + node;
        }
    }

    /**
     * A command that sends requests to {@code target} for {@code millis} milliseconds. The target is either a node in
     * the receiving process or the client. The response is the measured {@link BenchmarkSample}.
     */
    record Call(int target, BenchmarkRequestType request, LoadProfile load, long millis)
            implements ChildProcessCommand {
        @Override
        public String toLine() {
            return "call " + target + " " + request.name() + " "
                    + load.arrival().name() + " " + load.amount() + " " + millis;
        }
    }

    /**
     * A command that kills the leader's process. The response is the failover time: the nanoseconds until a write
     * through {@code target} (a node or the client) succeeds again.
     */
    record Kill(int target, long leaderPid) implements ChildProcessCommand {
        @Override
        public String toLine() {
            return "kill " + target + " " + leaderPid;
        }
    }
}
