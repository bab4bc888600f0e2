package io.synap.replication.consensus;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What a member does in its cluster, as the other members see it. Called by the threads of the consensus; must not wait. */
public interface Office {
    /** This member leads from here on: its state contains everything that was agreed on. */
    void leads(long term);

    /** Another member leads; null if nobody does, or if it is not known. */
    void follows(@Nullable String leader);

    /** This member does not lead any more. */
    void deposed();

    /**
     * Another member shall lead instead of this one. Completes when it does, or at once if this member does not lead.
     *
     * @param client the connection of the client of this member that wants it; 0 for none
     * @param successor empty for any voter
     */
    CompletableFuture<Void> handOver(long client, String successor);

    /** This member leads, and has not reached another one for some time. */
    void misses(String member);

    /** This member is so far behind that it needs a copy of that member's data. */
    void needsCopy(String member);

    /**
     * The data of another member differs from the leader's after an entry.
     *
     * @param term in which the entry's operations were executed
     * @return whether this member has compared its data after the same entry, and has the leader's
     */
    boolean differs(String member, long term, long number);

    /** Answers a server of another group, see {@link GroupLink}. */
    CompletableFuture<byte[]> answer(ByteBuffer question);

    /** This member can take no further part before it starts again. */
    void failed(Throwable reason);
}
