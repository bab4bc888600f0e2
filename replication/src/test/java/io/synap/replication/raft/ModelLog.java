package io.synap.replication.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * One member's log in a model of Raft, with the rules of sections 5.3 and 5.4 of the Raft paper: log matching, the
 * up-to-date rule and the commit rule. {@link RaftSimulation} and the cluster simulator share it. Confined to one thread.
 */
public final class ModelLog<T> {
    public record Entry<T>(long term, T content) {}

    private final List<Entry<T>> entries = new ArrayList<>();
    /** The index before the first entry. All entries up to it are committed and purged. */
    private long baseIndex;

    private long baseTerm;
    private long commitIndex;

    /** Creates an empty log that continues after the given entry. */
    public ModelLog(long baseTerm, long baseIndex) {
        this.baseTerm = baseTerm;
        this.baseIndex = baseIndex;
        this.commitIndex = baseIndex;
    }

    public long baseIndex() {
        return baseIndex;
    }

    public long lastIndex() {
        return baseIndex + entries.size();
    }

    public long lastTerm() {
        return termAt(lastIndex());
    }

    public long commitIndex() {
        return commitIndex;
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    public long termAt(long index) {
        return index == baseIndex ? baseTerm : get(index).term();
    }

    public Entry<T> get(long index) {
        return entries.get(countUpTo(index) - 1);
    }

    /** Returns the entries after {@code previousIndex}, up to and including {@code endIndex}. */
    public List<Entry<T>> slice(long previousIndex, long endIndex) {
        return List.copyOf(entries.subList(countUpTo(previousIndex), countUpTo(endIndex)));
    }

    public void append(long term, T content) {
        entries.add(new Entry<>(term, content));
    }

    /** Whether a candidate's log with this last entry is at least as up to date as this one. */
    public boolean allowsVoteFor(long term, long index) {
        return term > lastTerm() || (term == lastTerm() && index >= lastIndex());
    }

    /** Whether this log equals a leader's up to the given entry. Purged entries match, because they are committed. */
    public boolean matches(long term, long index) {
        return index < baseIndex || (index <= lastIndex() && termAt(index) == term);
    }

    /**
     * Adds a leader's entries, which follow a matching entry, and removes a conflicting suffix.
     *
     * @return the last index up to which the log is unchanged
     */
    public long merge(long previousIndex, List<Entry<T>> received) {
        long index = previousIndex;
        for (int i = 0; i < received.size(); i++, index++) {
            if (!matches(received.get(i).term(), index + 1)) {
                if (index < commitIndex) {
                    throw new AssertionError("a leader overwrites the committed entry " + (index + 1));
                }
                entries.subList(countUpTo(index), entries.size()).clear();
                entries.addAll(received.subList(i, received.size()));
                return index;
            }
        }
        return lastIndex();
    }

    /** Commits up to the last entry that a quorum has stored, if that entry is of the leader's own term. */
    public void commitAsLeader(long term, long quorumIndex) {
        if (quorumIndex > commitIndex && termAt(quorumIndex) == term) {
            commitIndex = quorumIndex;
        }
    }

    /** Adopts a leader's commit index, as far as this log is known to match the leader's. */
    public void commitAsFollower(long leaderCommitIndex, long matchIndex) {
        commitIndex = Math.max(commitIndex, Math.min(leaderCommitIndex, matchIndex));
    }

    /** Resets the commit index, which is not durable, to the last applied entry. */
    public void restartAt(long appliedIndex) {
        commitIndex = appliedIndex;
    }

    /** Removes the entries up to this index. */
    public void purge(long index) {
        if (index > baseIndex) {
            baseTerm = termAt(index);
            entries.subList(0, countUpTo(index)).clear();
            baseIndex = index;
        }
    }

    public ModelLog<T> copyUpTo(long index) {
        ModelLog<T> copy = new ModelLog<>(baseTerm, baseIndex);
        copy.entries.addAll(slice(baseIndex, index));
        return copy;
    }

    private int countUpTo(long index) {
        return Math.toIntExact(index - baseIndex);
    }
}
