package dev.coracle.race.jraft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.StateMachineAdapter;

/**
 * A JRaft state machine that only counts its commands. If a command was proposed on this node, it also reports success
 * to the proposer.
 */
final class JRaftCountingStateMachine extends StateMachineAdapter {
    private long count;

    @Override
    public void onApply(Iterator entries) {
        while (entries.hasNext()) {
            count++;
            Closure proposer = entries.done();
            if (proposer != null) {
                proposer.run(Status.OK());
            }
            entries.next();
        }
    }

    @Override
    public String toString() {
        return count + " commands";
    }
}
