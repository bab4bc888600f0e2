package io.synap.server.simulation.raft;

import io.synap.replication.raft.ModelLog;
import io.synap.server.simulation.runtime.Simulator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.apache.ratis.protocol.RaftPeerId;

/** Checks the safety properties of one Raft group (figure 3 of the Raft paper). Confined to the simulation. */
final class RaftInvariants {
    private final Simulator simulator;
    private final Map<Long, RaftPeerId> leadersByTerm = new HashMap<>();
    /** The term of each committed entry, by index. With one leader in a term, it identifies the entry. */
    private final TreeMap<Long, Long> committedTerms = new TreeMap<>();

    RaftInvariants(Simulator simulator) {
        this.simulator = simulator;
    }

    /** Checks election safety and leader completeness. */
    void onElected(RaftPeerId leader, long term, ModelLog<?> log) {
        RaftPeerId earlier = leadersByTerm.put(term, leader);
        if (earlier != null) {
            fail(earlier + " and " + leader + " were both elected in term " + term);
        }
        // Delayed votes can elect a leader after a later leader has committed entries.
        Map.Entry<Long, Long> last = committedTerms.lastEntry();
        if (last != null && last.getValue() < term && !log.matches(last.getValue(), last.getKey())) {
            fail(leader + " was elected in term " + term + " without the committed entry " + last.getKey());
        }
    }

    /** Checks state machine safety. */
    void onCommitted(RaftPeerId member, long term, long index) {
        Long earlier = committedTerms.putIfAbsent(index, term);
        if (earlier != null && earlier != term) {
            fail(member + " commits entry " + index + " of term " + term + " instead of that of term " + earlier);
        }
    }

    private void fail(String violation) {
        simulator.fail(new AssertionError("Raft: " + violation));
    }
}
