package dev.coracle.internal.assembly.process;

import dev.coracle.Internals;
import dev.coracle.Raft;
import dev.coracle.internal.state.directory.DataDirectory;

/** Shows tests in other packages the parts of a host. */
public final class Hosts {
    private Hosts() {}

    public static DataDirectory directory(Raft<?, ?, ?> raft) {
        return ((RootGroupStorage) Internals.engine(raft).context().storage()).directory();
    }
}
