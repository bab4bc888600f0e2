package io.synap.server.transport.resp;

/** The work of a long command, see {@link RespCommandContext#run}. Confined to one event loop. No lock is held between two steps. */
public interface ResumableCommand extends AutoCloseable {
    /** The target number of items per step. */
    int ITEMS = 256;

    /** Does a part of the work. The last step writes the reply and returns true. */
    boolean step(RespCommandContext request);

    /** Whether it changes nothing before its last step, so that the next leader can start it again. */
    default boolean isRepeatable() {
        return false;
    }

    /** Releases what it holds, also if the command ends early. */
    @Override
    void close();
}
