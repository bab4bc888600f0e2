package io.synap.server.data.collection;

/** The work of a long command, see {@link RespCommandRequest#run}. Confined to one event loop. No lock is held between two steps. */
public interface ResumableCommand extends AutoCloseable {
    /** How many items a step should handle. */
    int ITEMS = 256;

    /** Does a part of the work. The last step writes the reply and returns true. */
    boolean step(RespCommandRequest request);

    /** Releases what it holds, also if the command ends early. */
    @Override
    void close();
}
